import {
  connect,
  type ClientChannel,
  type Meridian,
  MeridianError,
  type Runtime,
  type SessionEvent,
} from "@meridian/client";
import { type Scene, standIn } from "@meridian/replica/harness";
import type { Encodable, IRequest } from "@meridian/wire";
import { BrokenPromise, must } from "./failure.ts";
import type { Chance } from "./shape.ts";

/** The environment of a simulated client process: clock, random source and connections. */
export class ProcessRuntime implements Runtime {
  readonly #scene: Scene;
  readonly #originMs: number;
  /** When the process resumes. Anything that falls due before that runs then, in order. */
  #stoppedUntilMs = 0;
  #late: (() => void)[] = [];
  #stoppedMs = 0;
  /** The delay of each timer that has neither run nor been cancelled. */
  readonly #timers = new Set<{ readonly delayMs: number }>();

  constructor(scene: Scene) {
    this.#scene = scene;
    this.#originMs = Math.floor(scene.random() * 1_000_000);
  }

  nowMs(): number {
    return this.#scene.clock.nowMs() + this.#originMs;
  }

  /** Total time that the process has been stopped so far. */
  get stoppedMs(): number {
    return this.#stoppedMs - Math.max(0, this.#stoppedUntilMs - this.#scene.clock.nowMs());
  }

  /** The delays of the timers that would keep a real process alive. */
  get timersMs(): readonly number[] {
    return [...this.#timers].map(({ delayMs }) => delayMs);
  }

  after(delayMs: number, callback: () => void): () => void {
    const timer = { delayMs };
    this.#timers.add(timer);
    const cancel = this.#scene.clock.after(delayMs, () => {
      this.hear(() => {
        if (this.#timers.delete(timer)) callback();
      });
    });
    return () => {
      this.#timers.delete(timer);
      cancel();
    };
  }

  defer(callback: () => void): void {
    this.after(0, callback);
  }

  random(): number {
    return this.#scene.random();
  }

  randomBytes(length: number): Uint8Array {
    return Uint8Array.from({ length }, () => Math.floor(this.random() * 256));
  }

  /** Whether the process has run for `forMs` without being stopped. */
  hasRunFor(forMs: number): boolean {
    return this.#scene.clock.nowMs() - this.#stoppedUntilMs >= forMs;
  }

  /** Resolves after `delayMs` on the process's clock. */
  pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.after(delayMs, resolve);
    });
  }

  /** Stops the process for a while, like SIGSTOP. */
  stop(forMs: number): void {
    const { clock } = this.#scene;
    if (this.#stoppedUntilMs > clock.nowMs()) return;
    this.#stoppedUntilMs = clock.nowMs() + forMs;
    this.#stoppedMs += forMs;
    clock.after(forMs, () => this.#resume());
  }

  /** Handles an incoming event as soon as the process is running. */
  hear(task: () => void): void {
    if (this.#late.length > 0 || this.#stoppedUntilMs > this.#scene.clock.nowMs()) {
      this.#late.push(task);
    } else task();
  }

  /** Runs the deferred tasks, one per turn, ahead of anything that arrives later. */
  #resume(): void {
    const task = this.#late[0];
    if (task === undefined) return;
    this.#late = this.#late.slice(1);
    task();
    this.#scene.clock.after(0, () => this.#resume());
  }
}

/** Opens channels from an address. Incoming messages are held while the process is stopped. */
function channelsFrom(scene: Scene, process: ClientProcess): (to: string) => ClientChannel {
  const { name, runtime } = process;
  return (to) => {
    const channel = scene.network.openChannel(name, to);
    return {
      session: (handler) => {
        const stream = channel.session({
          onFrame: (frame) => runtime.hear(() => handler.onFrame(frame)),
          onClose: (error) => runtime.hear(() => handler.onClose(error)),
        });
        return standIn(stream, {
          send: (frame) => {
            for (const request of frame.requests ?? []) process.onRequest?.(request);
            return stream.send(frame);
          },
        });
      },
      follow: (handler) =>
        channel.follow({
          onFrame: (frame) => runtime.hear(() => handler.onFrame(frame)),
          onClose: (error) => runtime.hear(() => handler.onClose(error)),
        }),
      topology: (options) => {
        if (!process.withholdsTopology) return channel.topology(options);
        return Promise.reject(new MeridianError("DEADLINE", "the topology is withheld"));
      },
      status: (options) => channel.status(options),
      ...(process.asksForMembers && { members: channel.members.bind(channel) }),
      close: () => channel.close(),
    };
  };
}

/** The outcome of an operation. */
export type Ended<T> =
  | { readonly kind: "ok"; readonly value: T }
  /** The operation did not and never will take effect, or returned nothing. */
  | { readonly kind: "failed"; readonly code: string }
  | { readonly kind: "unknown" };

/** Receives the outcome of every operation. */
export interface OperationLog {
  ended(client: string, what: string, outcome: string, tookMs: number): void;
}

/** How long an operation may overrun its deadline, so that tasks due at that instant can run. */
const graceMs = 50;

/** Error codes that no workload operation may ever return. */
const wrong = new Set([
  "CORRUPT",
  "UNSUPPORTED",
  "BAD_PATH",
  "BAD_ARGUMENTS",
  "TOO_LARGE",
  "QUOTA_EXCEEDED",
  "PERMISSION_DENIED",
  "UNAUTHENTICATED",
  "RESIDENCY_DENIED",
  "FORKED",
  "CAUSALITY_LOST",
  "MOVED",
]);

/** A client in its own process, and what it has observed. */
export class ClientProcess {
  readonly name: string;
  readonly region: string;
  readonly runtime: ProcessRuntime;
  /** The state changes of the client's sessions, oldest first. */
  readonly sessions: (SessionEvent & { readonly atMs: number })[] = [];
  /** The highest index that the client has seen from each cluster. */
  readonly seen: Map<string, number> = new Map();
  /** The highest value that the client has seen in each counter node. */
  readonly counted: Map<string, number> = new Map();
  /** The last value that the client tried to write to its own counter node. */
  attempted = 0;
  readonly #scene: Scene;
  readonly #log: OperationLog;
  #client: Meridian | undefined;
  #operations = 0;

  constructor(scene: Scene, name: string, region: string, log: OperationLog) {
    this.#scene = scene;
    this.name = name;
    this.region = region;
    this.runtime = new ProcessRuntime(scene);
    this.#log = log;
  }

  get chance(): Chance {
    return () => this.runtime.random();
  }

  /** While this is set, the client keeps its current zone table. */
  withholdsTopology = false;
  /** Whether the client calls `Members`, which reports an isolation, and not `Status`. */
  asksForMembers = false;
  /** Called with each request that the client sends. */
  onRequest: ((request: Encodable<IRequest>) => void) | undefined;

  get client(): Meridian {
    if (this.#client === undefined) throw new Error(`${this.name} is not connected`);
    return this.#client;
  }

  async connect(endpoints: readonly string[], sessionTimeoutMs: number): Promise<void> {
    this.#client = await connect({
      endpoints,
      region: this.region,
      runtime: this.runtime,
      openChannel: channelsFrom(this.#scene, this),
      sessionTimeoutMs,
      onSession: (event) => this.sessions.push({ ...event, atMs: this.nowMs() }),
    });
  }

  /** Returns a value that no other operation writes. */
  nextValue(): string {
    this.#operations += 1;
    return `${this.name}.${this.#operations}`;
  }

  /** The current virtual time. */
  nowMs(): number {
    return this.#scene.clock.nowMs();
  }

  /**
   * Runs an operation.
   * @throws {BrokenPromise} if it ends late or with an error that is not allowed.
   */
  async operate<T>(
    what: string,
    deadlineMs: number,
    run: (options: { readonly deadlineMs: number }) => Promise<T>,
  ): Promise<Ended<T>> {
    const { runtime } = this;
    const [atMs, stoppedMs] = [runtime.nowMs(), runtime.stoppedMs];
    let ended: Ended<T>;
    try {
      ended = { kind: "ok", value: await run({ deadlineMs }) };
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      if (wrong.has(error.code)) throw new BrokenPromise(`${what} of ${this.name}: ${error}`);
      const isOpen = error.code === "UNKNOWN";
      ended = isOpen ? { kind: "unknown" } : { kind: "failed", code: error.code };
    }
    const tookMs = runtime.nowMs() - atMs - (runtime.stoppedMs - stoppedMs);
    const outcome = ended.kind === "failed" ? ended.code : ended.kind;
    this.#log.ended(this.name, what, outcome, tookMs);
    must(tookMs <= deadlineMs + graceMs, () => {
      return `${what} of ${this.name} took ${tookMs} ms of ${deadlineMs}: ${outcome}`;
    });
    return ended;
  }

  /** Replaces any expired session with a new one. */
  renew(): void {
    this.client.renew();
  }

  /** Adopts another client's causal token. */
  learnFrom(other: ClientProcess): void {
    this.client.observe(other.client.token);
    for (const [cluster, index] of other.seen) this.saw(cluster, index);
    for (const [path, number] of other.counted) {
      this.counted.set(path, Math.max(number, this.counted.get(path) ?? 0));
    }
  }

  /** Records that the client saw a cluster's state at an index. */
  saw(cluster: string, index: number): void {
    if (index > (this.seen.get(cluster) ?? 0)) this.seen.set(cluster, index);
  }
}
