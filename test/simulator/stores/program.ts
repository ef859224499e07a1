import { EtcdError, StatusCode } from "@meridian/doors/simulation";
import { MeridianError } from "@meridian/wire";
import { BrokenPromise, must } from "../platform/failure.ts";
import type { Server } from "./server.ts";
import { ballast, type Edit, head, looseKeys, type Shown, type State, textOf } from "./state.ts";
import type { Listener } from "./store-node.ts";
import type { World } from "./world.ts";

/** How long a program waits for a response before it drops its connection. */
const patienceMs = 5_000;

/** A team's program. It knows only a port, which it dials for ever at the nodes of one cluster. */
export abstract class Program {
  readonly server: Server;
  readonly cluster: string;
  port: number;
  /** Number of steps and glances that have not ended. */
  open = 0;
  protected readonly world: World;
  #listener: Listener | undefined;
  #isReady = false;
  #hasSeenKeys = false;
  readonly #waiting = new Set<(error: Error) => void>();

  constructor(world: World, server: Server, cluster: string, port: number) {
    this.world = world;
    this.server = server;
    this.cluster = cluster;
    this.port = port;
  }

  /** Reads and writes, unless the program is doing so already. */
  poke(): void {
    if (this.open === 0) this.#try(() => this.step());
  }

  /** Reads at once, also while other calls wait. */
  glance(): void {
    if (this.#isReady) this.#try(() => this.#read(this.world.draw([false, false, true])));
  }

  /** Reads the present state, and tries to replace it. */
  async step(): Promise<void> {
    const [{ server }, parent] = [this, await this.present()];
    const leases = await this.prepare(parent);
    const [edits, start] = [this.#drawEdits(parent, leases), server.start()];
    const state = server.propose(parent, edits, leases);
    const revision = await this.write(parent, edits);
    this.tell(`writes ${textOf(state.keys)} at ${revision ?? "no revision: it has lost"}`);
    if (revision === undefined) return server.refuse(state);
    server.confirm(state);
    server.requireFresh(state, start);
    server.requireRising(revision, state, start, true);
    const known = (state.keys.get(head)!.modified.revision ??= revision);
    must(known === revision, () => `a write got revision ${revision}, and was read at ${known}`);
    const earlier = Math.max(...[...parent.keys.values()].map((it) => it.modified.revision!));
    must(revision > earlier, () => `${server.name} wrote at ${revision}, with a key of ${earlier}`);
    this.world.counter.count(`${server.protocol} writes`);
  }

  /** Connects if need be, and makes a linearizable read. */
  async present(): Promise<State> {
    if (!this.#isReady || this.isDropped) {
      this.hangUp();
      const listener = this.world.draw(this.world.nodesOf(this.cluster))?.listeners.get(this.port);
      if (listener === undefined) throw new MeridianError("UNKNOWN", "connection refused");
      const { name, protocol } = listener.record;
      must(protocol === this.server.protocol, () => `an old port leads to the store ${name}`);
      this.#listener = listener;
      listener.onClose.add(this.hangUp);
      await this.connect(listener);
      this.#isReady = this.#listener === listener;
    }
    return await this.#read(true);
  }

  readonly hangUp = (): void => {
    this.#listener?.onClose.delete(this.hangUp);
    [this.#listener, this.#isReady] = [undefined, false];
    for (const reject of this.#waiting) reject(new MeridianError("UNKNOWN", "connection lost"));
    this.disconnect();
  };

  /** Checks watches, and leases or sessions, while nothing else changes the store. */
  abstract audit(): Promise<void>;

  /** Whether the door has ended the connection. */
  protected abstract get isDropped(): boolean;
  protected abstract connect(listener: Listener): Promise<void>;
  protected abstract disconnect(): void;
  /** Reads all keys at once. `judge` turns them into a state. */
  protected abstract read(isStrict: boolean, judge: (shown: Shown) => State): Promise<State>;
  /** Does the protocol's own work before a write, and returns the leases of the next state. */
  protected abstract prepare(state: State): Promise<readonly string[]>;
  /** Returns the write's revision; undefined if the store has left the state `parent`. */
  protected abstract write(parent: State, edits: readonly Edit[]): Promise<number | undefined>;

  /** Makes a call that ends with the connection. */
  protected ask<T>(call: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#listener === undefined || this.isDropped)
        throw new MeridianError("UNKNOWN", "not connected");
      const stopTimer = this.world.scene.clock.after(patienceMs, this.hangUp);
      const end = (): void => (stopTimer(), void this.#waiting.delete(fail));
      const fail = (error: Error): void => (end(), reject(error));
      this.#waiting.add(fail);
      call().then((answer) => (end(), resolve(answer)), fail);
    });
  }

  /** Fails the run, unless the round explains the error. */
  readonly failed = (error: unknown): void => {
    const isOutage =
      error instanceof EtcdError
        ? error.code === StatusCode.UNAVAILABLE
        : error instanceof MeridianError;
    if (isOutage && this.server.mayFail) {
      if (this.#listener !== undefined) this.tell(`gets ${String(error)}`);
      return;
    }
    const text = `${this.server.name} in ${this.cluster}: ${(error as Error).message}`;
    this.world.fail(isOutage || error instanceof EtcdError ? new BrokenPromise(text) : error);
  };

  protected tell(text: string): void {
    this.world.tell(`${this.server.name} at ${this.#listener?.node}:${this.port} ${text}`);
  }

  #read(isStrict: boolean): Promise<State> {
    const [start, hadKeys] = [this.server.start(), this.#hasSeenKeys];
    return this.read(isStrict, (shown) => {
      this.tell(`${isStrict ? "reads" : "glimpses"} ${textOf(shown)}`);
      const state = this.server.identify(shown);
      if (isStrict) this.server.requireFresh(state, start);
      // An erased root looks like the first state, which this program has left behind.
      must(shown.size > 0 || !hadKeys, () => `${this.server.name} has become empty`);
      this.#hasSeenKeys ||= shown.size > 0;
      return state;
    });
  }

  #drawEdits({ keys }: State, leases: readonly string[]): readonly Edit[] {
    const { draw } = this.world;
    const [key, value] = [draw(looseKeys), `${this.server.name}.${this.server.now()}`];
    const put = { key, value, lease: draw(["0", ...leases]) };
    return [
      { key: head, value },
      keys.has(key) ? draw([put, { key }]) : put,
      ...(keys.has(ballast.key) ? [{ key: ballast.key }] : []),
    ];
  }

  #try(work: () => Promise<unknown>): void {
    this.open += 1;
    void work()
      .catch(this.failed)
      .finally(() => (this.open -= 1));
  }
}
