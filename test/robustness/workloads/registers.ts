import { MeridianError } from "@meridian/client";

import type { Recorder } from "../../faults/recorder.ts";
import { RegisterClient, type Registers } from "../../faults/register-client.ts";
import type { Random } from "../../linearizability/support/random.ts";
import type { EtcdClient } from "../clients/etcd-client.ts";
import type { NodeClient } from "../clients/node-client.ts";
import type { Task } from "../crew.ts";
import { brief, type Values } from "../values.ts";
import { areas, type Scene } from "./scene.ts";

/** A register's data before its first write. The history records it as null. */
export const firstData = "first";

/** The registers of an area. */
export function registersOf(area: string): readonly string[] {
  return [`${area}/registers/r0`, `${area}/registers/r1`];
}

/** Tasks in which all clients read, write and compare-and-set shared registers, and record it. */
export function registerTasks(scene: Scene, recorder: Recorder): readonly Task[] {
  const { nodeClients, etcd, values } = scene;
  return [...nodeClients.map((client) => ofNodes(client)), ofKeys(etcd)].flatMap((store) => {
    return areas.map((area) => new RegisterTask(store, area, recorder, values));
  });
}

/** Linearizable reads and writes by one client. A `version` of -1 matches any. */
export interface Store {
  readonly name: string;
  get(path: string): Promise<{ readonly data: string; readonly version: number }>;
  /** Returns the new version. */
  set(path: string, data: string, version: number): Promise<number>;
}

/** Passes the full data to the client, and records its brief form in the history. */
class RegisterTask implements Task, Registers {
  readonly name: string;
  readonly restMsMax = 80;
  readonly #store: Store;
  readonly #paths: readonly string[];
  readonly #values: Values;
  readonly #client: RegisterClient;
  /** The data that the current step writes, if any. */
  #data = "";
  #request: Promise<unknown> | undefined;

  constructor(store: Store, area: string, recorder: Recorder, values: Values) {
    this.name = `${store.name} at the registers of ${area}`;
    this.#store = store;
    this.#paths = registersOf(area);
    this.#values = values;
    this.#client = new RegisterClient(this, recorder.process(), () => brief(this.#data));
  }

  async step(random: Random): Promise<void> {
    this.#data = random.chance(0.05) ? "" : this.#values.next(random);
    await this.#client.any(random.pick(this.#paths), random);
    // The failure is recorded in the history, but must also reach the crew.
    await this.#request;
  }

  async get(path: string): ReturnType<Registers["get"]> {
    const { data, version } = await (this.#request = this.#store.get(path).catch(asMissing));
    return { text: JSON.stringify(data === firstData ? null : brief(data)), stat: { version } };
  }

  async set(
    ...[path, , { version = -1 }]: Parameters<Registers["set"]>
  ): ReturnType<Registers["set"]> {
    return {
      stat: { version: await (this.#request = this.#store.set(path, this.#data, version)) },
    };
  }
}

/** Registers are never deleted, so a missing one counts as a value that was never written. */
function asMissing(error: unknown): { readonly data: string; readonly version: number } {
  if (!(error instanceof MeridianError) || error.code !== "NO_NODE") throw error;
  return { data: "missing", version: 0 };
}

/** The registers of a client of the tree. */
export function ofNodes(client: NodeClient): Store {
  return {
    name: client.name,
    async get(path) {
      const { data, stat } = await client.getLatest(path);
      return { data: data ?? "", version: stat.version };
    },
    set: async (path, data, version) => (await client.set(path, data, version)).version,
  };
}

/** The registers of an etcd client. */
export function ofKeys(etcd: EtcdClient): Store {
  return {
    name: etcd.name,
    async get(path) {
      const [pair] = (await etcd.do({ kind: "get", path })).pairs;
      if (pair === undefined) throw new MeridianError("NO_NODE", path);
      return pair;
    },
    async set(path, data, version) {
      const put = { kind: "put", path, data } as const;
      if (version === -1) return ((await etcd.do(put)).pairs[0]?.version ?? 0) + 1;
      await etcd.txn([put], { target: "version", path, version });
      return version + 1;
    },
  };
}
