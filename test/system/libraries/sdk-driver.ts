import { once } from "node:events";

import {
  connect,
  type ConnectOptions,
  type HeldLock,
  type Meridian,
  MeridianError,
  type ReadConsistency,
  type Watch,
} from "@meridian/client";

import type { Fields } from "./driver.ts";

const defaults = { path: "", data: "", name: "", token: "", version: -1, level: "strict" };
type Command = typeof defaults;

/** An outcome that the SDK reports by a value, and the libraries by an error with this code. */
class Outcome extends Error {}

/** Carries out the commands of a `Driver` with the SDK, in the test's own process. */
export class SdkDriver {
  readonly #client: Meridian;
  readonly #locks = new Map<string, HeldLock>();
  readonly #watches = new Map<string, Watch>();

  private constructor(client: Meridian) {
    this.#client = client;
  }

  /** Connects with the libraries' default level. */
  static async connect(options: ConnectOptions): Promise<SdkDriver> {
    return new SdkDriver(await connect({ ...options, consistency: "strict" }));
  }

  /** Runs a command that must succeed, and returns its value. */
  async ok<T>(op: string, fields: Fields = {}): Promise<T> {
    const it = { ...defaults, ...fields };
    const run = { ...this.#onData(it), ...this.#onWatch(it), ...this.#onLock(it) }[op];
    if (run === undefined) throw new Error(`unknown command ${op}`);
    return (await run()) as T;
  }

  /** Runs a command, and returns its error's code. */
  async code(op: string, fields: Fields = {}): Promise<string> {
    try {
      await this.ok(op, fields);
      return "";
    } catch (error) {
      if (error instanceof MeridianError) return error.code;
      if (error instanceof Outcome) return error.message;
      throw error;
    }
  }

  #onData({ path, data, token, version, level }: Command): Record<string, () => unknown> {
    const client = this.#client;
    return {
      close: () => client.close(),
      forget: () => client.forget(),
      observe: () => (client.observe(token), client.token),
      create: () => client.create(path, data, { parents: true }).then(() => client.token),
      set: () => client.set(path, data, { version }),
      delete: () => client.delete(path, { version }),
      multi: () =>
        client.multi([
          { kind: "check", path },
          { kind: "set", path, data },
        ]),
      add: () => client.counter(path).add(1),
      counter: () => client.counter(path).get(),
      exists: async () => (await client.exists(path)).stat !== undefined,
      age: async () => (await client.get(path, { consistency: "regional" })).receipt.stalenessMs,
      async get() {
        const { text, receipt } = await client.get(path, { consistency: level as ReadConsistency });
        return [text, receipt.consistency === "strict", receipt.servedBy.node];
      },
      async list() {
        const { names, isMixed } = await client.children(path);
        return [names.length, isMixed];
      },
    };
  }

  #onWatch({ path, name, token }: Command): Record<string, () => unknown> {
    const watch = this.#watches.get(name)!;
    return {
      watch: () => {
        const opened = this.#client.watch(path, { recursive: true, from: token });
        this.#watches.set(name, opened);
        return opened.ready;
      },
      omitted: () => watch.omitted,
      async next() {
        const { done, value } = await watch.next();
        if (done === true) throw new Outcome("CLOSED");
        return [value.stat?.version ?? 0, value.data?.length ?? 0, watch.token, value.maybeSeen];
      },
    };
  }

  #onLock({ path, data, name }: Command): Record<string, () => unknown> {
    const [client, held] = [this.#client, this.#locks.get(name)!];
    const keep = (granted: HeldLock | undefined): number => {
      if (granted === undefined) throw new Outcome("LOCKED");
      this.#locks.set(name, granted);
      return granted.fencingToken;
    };
    const ensure = (): void => {
      if (!held.isHeld) throw new Outcome("SESSION_EXPIRED");
    };
    return {
      lock: () => client.lock(path).acquire({ data }).then(keep),
      try: () => client.lock(path).tryAcquire().then(keep),
      release: () => held.release(),
      ensure,
      lost: () => (held.lost.aborted ? ensure() : once(held.lost, "abort").then(ensure)),
      async guarded() {
        const done = await client.multi([held.check, { kind: "create", path, sequential: true }]);
        return done.parts.length;
      },
      async leaders() {
        for await (const leader of client.election(path).observe()) {
          if (leader?.text === data) return leader.fencingToken;
        }
        throw new Outcome("CLOSED");
      },
    };
  }
}
