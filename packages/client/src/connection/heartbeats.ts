import type { Runtime } from "../runtime.ts";
import type { PooledChannel } from "./channel.ts";

/** See `NodeStream`. */
interface Stream {
  readonly pooled: PooledChannel;
  readonly welcome: unknown;
  readonly pingIntervalMs: number;
  readonly heardAtMs: number;
  readonly sentAtMs: number;
  readonly confirmedAtMs: number;
  ping(): void;
}

/** Sends the pings that renew a session while its stream is quiet. It does not judge the node. */
export class Heartbeats {
  readonly #runtime: Runtime;
  readonly #stream: Stream;
  readonly #hasSession: boolean;
  readonly #restMs: () => number;
  /** Whether the ticks are suspended until the next heartbeat or request. */
  isResting = false;
  #pingedAtMs = -Infinity;
  #cancel: () => void = () => undefined;

  /** For `restMs`, see `NodeStreamEvents`. */
  constructor(runtime: Runtime, stream: Stream, hasSession: boolean, restMs: () => number) {
    this.#runtime = runtime;
    this.#stream = stream;
    this.#hasSession = hasSession;
    this.#restMs = restMs;
  }

  /** Starts the ticks, or ends a rest. */
  start(): void {
    this.stop();
    this.#cancel = this.#runtime.after(this.#stream.pingIntervalMs / 2, () => this.#tick());
  }

  stop(): void {
    this.isResting = false;
    this.#cancel();
  }

  #tick(): void {
    const { pooled, welcome, pingIntervalMs, heardAtMs, sentAtMs, confirmedAtMs } = this.#stream;
    const nowMs = this.#runtime.nowMs();
    const restMs = this.#restMs();
    const isIdle = restMs > pingIntervalMs;
    pooled.transfers.passed(confirmedAtMs);
    if (isIdle && confirmedAtMs >= sentAtMs) return this.#rest(nowMs, sentAtMs + restMs);
    this.start();
    const quietSinceMs = nowMs - pingIntervalMs * 0.9;
    // An idle client's last frame may have held a request that the caller has abandoned.
    const isQuiet = this.#pingedAtMs < heardAtMs && (isIdle || heardAtMs <= quietSinceMs);
    // A session's lease is renewed by what the node receives, not by what it sends.
    const isDue = this.#hasSession && !isIdle && sentAtMs <= quietSinceMs;
    if (welcome !== undefined && (isQuiet || isDue)) this.#ping();
  }

  /** Sleeps until the next heartbeat. The idle streams of a connection share one packet for it. */
  #rest(nowMs: number, dueAtMs: number): void {
    const { pooled } = this.#stream;
    if (pooled.beatAtMs <= nowMs || pooled.beatAtMs > dueAtMs) pooled.beatAtMs = dueAtMs;
    this.isResting = true;
    this.#cancel = this.#runtime.after(Math.max(0, pooled.beatAtMs - nowMs), () => this.#ping());
  }

  #ping(): void {
    this.#pingedAtMs = this.#runtime.nowMs();
    this.#stream.ping();
  }
}
