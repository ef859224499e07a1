import { EtcdError, StatusCode } from "@meridian/doors/simulation";
import { sleep } from "@meridian/serving";
import { MeridianError } from "@meridian/wire";
import type { Counter } from "../platform/counter.ts";
import type { DoorNode } from "./door-node.ts";
import { type Ledger, valueMark } from "./ledger.ts";

/** What the clients of a run share. */
export interface Setting {
  readonly ledger: Ledger;
  readonly counter: Counter;
  readonly random: () => number;
  readonly tell: (text: string) => void;
  /** Fails the run. */
  readonly fail: (error: unknown) => void;
}

/** Prepares a client's work through one way in, and returns its final check. */
export type Work = (client: Client) => Promise<() => Promise<void>>;

/** The timeout of sessions and leases. The long faults outlast it. */
export const timeoutMs = 6_000;

const outages = ["NOT_LEADER", "GLOBAL_UNAVAILABLE", "REGION_UNAVAILABLE"];

/** A program on a node's machine: it is paused and killed with the node. */
export class Client {
  readonly node: DoorNode;
  readonly setting: Setting;
  readonly name: string;
  /** Whether the fault excuses failed calls. Nothing excuses a wrong answer. */
  mayFail = false;
  /** The mean pause between two steps of a loop. 0 ends the loops. */
  pauseMs = 200;
  /** Number of loops that have not ended. */
  loops = 0;
  readonly #planned: (() => Promise<void>)[] = [];
  #values = 0;

  constructor(node: DoorNode, setting: Setting) {
    this.node = node;
    this.setting = setting;
    this.name = node.member.place.node;
  }

  /** Repeats a step, each time with a new value. A refusal means that the value was not written. */
  repeat(what: string, step: (value: string) => Promise<void>): void {
    const { ledger, counter, random, tell } = this.setting;
    const loop = async (): Promise<void> => {
      while (this.pauseMs > 0) {
        const value = `${valueMark}${this.name}/${(this.#values += 1)}`;
        tell(`${what} ${value} begins`);
        try {
          await step(value);
          counter.count(what);
          tell(`${what} ${value} is done`);
        } catch (error) {
          if (outages.includes(codeOf(error))) ledger.refused(value);
          this.failed(`${what} ${value}`, error);
        }
        await sleep(this.node.member.clock, Math.ceil(2 * this.pauseMs * random()));
      }
    };
    this.#planned.push(loop);
  }

  /** Starts the loops of `repeat`. */
  start(): void {
    this.loops = this.#planned.length;
    for (const loop of this.#planned) loop().then(() => (this.loops -= 1), this.setting.fail);
  }

  /** Fails the run, unless the fault explains the error. */
  failed(what: string, error: unknown): void {
    const { counter, tell, fail } = this.setting;
    const text = `${what} failed at ${this.name}: ${String(error)}`;
    tell(text);
    const isOutage = [...outages, "UNKNOWN", "DEADLINE"].includes(codeOf(error));
    if (this.mayFail && isOutage) counter.count("excused errors");
    else fail(new Error(text, { cause: error }));
  }
}

function codeOf(error: unknown): string {
  // Of etcd's errors with this status, only one says that the call had no effect.
  if (error instanceof EtcdError && error.code === StatusCode.UNAVAILABLE)
    return error.message === "etcdserver: no leader" ? "NOT_LEADER" : "UNKNOWN";
  return error instanceof MeridianError ? error.code : "";
}
