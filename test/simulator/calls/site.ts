import { EtcdError, StatusCode } from "@meridian/doors/simulation";
import type { Life } from "@meridian/replica/harness";
import { MeridianError } from "@meridian/wire";
import type { Bounds } from "../doors/etcd-client.ts";
import { BrokenPromise } from "../platform/failure.ts";
import type { StoreNode } from "../stores/store-node.ts";
import type { Setting } from "./setting.ts";

/** How a caller leaves: it cancels the call, or the deadline that it has sent passes. */
export interface Patience {
  readonly kind: "gives up" | "deadline";
  readonly forMs: number;
}

/** A call, as the models see it. */
export interface Call<T> {
  /** The way in and the method, such as "etcd put". */
  readonly what: string;
  /** The value that it writes. */
  readonly value?: string | undefined;
  /** Without this, the caller waits for the answer. */
  readonly patience?: Patience | undefined;
  /** Whether a write that is under way goes on after the caller has left. */
  readonly outlives?: boolean;
  /** Makes the caller give up. */
  readonly signal?: AbortSignal;
  run(bounds: Bounds, node: StoreNode): Promise<T>;
}

/** How a call has ended. Only an error can tell that a call has had no effect. */
export type Outcome<T> =
  | { readonly kind: "done"; readonly answer: T }
  | { readonly kind: "left" | "failed" };

/** The errors that promise that a call has had no effect. */
const refusals = ["NOT_LEADER", "GLOBAL_UNAVAILABLE", "REGION_UNAVAILABLE"];
const outages = new Set([...refusals, "UNKNOWN", "DEADLINE"]);

/** A node, as the clients that connect to it see it. They outlive it. */
export class Site {
  readonly name: string;
  /** Whether a fault excuses failed calls and ended sessions. Nothing excuses a wrong answer. */
  mayFail = false;
  readonly #world: Setting;
  #life: Life | undefined;
  /** What breaks each open call. */
  readonly #open = new Set<() => void>();

  constructor(name: string, world: Setting) {
    this.name = name;
    this.#world = world;
  }

  /** The running node. */
  get node(): StoreNode | undefined {
    return this.#life?.part as StoreNode | undefined;
  }

  start(life: Life): void {
    this.#life = life;
  }

  /** Breaks all calls, because the node has died. */
  end(): void {
    this.#life = undefined;
    for (const fail of this.#open) fail();
  }

  /** Runs a task in the node's process: late if that hangs, and never if it is dead. */
  enter(task: () => void): void {
    this.#life?.clock.enter(task);
  }

  /** Makes a call, and judges its failure. */
  call<T>(call: Call<T>): Promise<Outcome<T>> {
    const [world, { node }] = [this.#world, this];
    if (node === undefined) return Promise.resolve({ kind: "failed" });
    const { what, value, patience } = call;
    const title = `${what} ${value ?? ""} at ${this.name}`;
    const forMs = patience?.kind === "deadline" ? patience.forMs : Infinity;
    const [gone, dueMs] = [new AbortController(), world.nowMs() + forMs];
    const bounds = { signal: gone.signal, deadlineAtMs: node.member.clock.nowMs() + forMs };
    world.tell(`${title} begins`);
    if (call.outlives === true && value !== undefined) world.sendings.outlives(value);
    return new Promise((resolve) => {
      const end = (outcome: Outcome<T>): boolean => {
        if (!this.#open.delete(fail)) return false;
        stopTimer?.();
        call.signal?.removeEventListener("abort", leave);
        world.tell(`${title}: ${outcome.kind}`);
        resolve(outcome);
        return true;
      };
      const fail = (): void => void end({ kind: "failed" });
      const leave = (): void => {
        end({ kind: "left" });
        world.counter.count(patience?.kind === "deadline" ? "deadlines" : "callers that give up");
        this.enter(() => {
          if (value !== undefined) world.sendings.abandon(value, this.name);
          gone.abort(new MeridianError("DEADLINE", "the caller has left"));
        });
      };
      const onError = (error: unknown): void => {
        if (refusals.includes(codeOf(error)) && value !== undefined)
          world.log.ledger.refused(value);
        // A node may give up when no answer could return in time. A router keeps up to a tenth.
        const marginMs = Math.max(world.tripMs, (patience?.forMs ?? 0) / 10 + 1);
        const isLate = world.nowMs() + marginMs >= dueMs && outages.has(codeOf(error));
        if (isLate && this.#open.has(fail)) leave();
        else if (end({ kind: "failed" })) this.failed(title, error);
      };
      const onAnswer = (answer: T): void => {
        if (end({ kind: "done", answer })) world.counter.count(what);
      };
      const stopTimer = patience && world.scene.clock.after(patience.forMs, leave);
      call.signal?.addEventListener("abort", leave);
      this.#open.add(fail);
      this.enter(() => void call.run(bounds, node).then(onAnswer, onError));
    });
  }

  /** Judges an error that a client of this site has got. */
  failed(title: string, error: unknown): void {
    judgeError(this.#world, `${title} failed: ${String(error)}`, error, this.mayFail);
  }
}

/** Reports an error, unless it is an outage that a fault excuses. */
export function judgeError(world: Setting, text: string, error: unknown, mayFail: boolean): void {
  world.tell(text);
  if (error instanceof BrokenPromise || !outages.has(codeOf(error)))
    world.report("wrong answer", text);
  else if (mayFail) world.counter.count("excused errors");
  else world.report("call fails", text);
}

/** Returns a handler for `catch` that turns the errors that match into undefined. */
export function unless(expected: RegExp): (error: unknown) => undefined {
  return (error) => {
    const text = error instanceof MeridianError ? error.code : String(error);
    if (!expected.test(text)) throw error;
  };
}

function codeOf(error: unknown): string {
  if (!(error instanceof EtcdError)) return error instanceof MeridianError ? error.code : "";
  if (error.code === StatusCode.DEADLINE_EXCEEDED) return "DEADLINE";
  if (error.code !== StatusCode.UNAVAILABLE) return "";
  // Of etcd's errors with this status, only one says that the call had no effect.
  return error.message === "etcdserver: no leader" ? "NOT_LEADER" : "UNKNOWN";
}
