import type { Meridian } from "@meridian/client";
import type { SourceEvent } from "@meridian/connectors";

import { MigrationError } from "./migration-error.ts";
import type { Mirror } from "./mirror.ts";
import { followSource, type Move, readSource } from "./move.ts";
import { refusePartial } from "./partial-source.ts";

/** Options of a cutover. */
export interface CutoverOptions {
  /** How long the source must stay unchanged. */
  readonly quietMs: number;
  readonly signal: AbortSignal;
  /**
   * Called once the copy is current. Resolves when all writers to the source have stopped.
   * Undefined if they have stopped already.
   */
  readonly writersStopped: (() => Promise<void>) | undefined;
  /** Called when the copy is current for the first time. */
  onCopied(): void;
  onComparing(nodes: number): void;
  /** Called when the source changes although its writers should have stopped. */
  onLateWrite(path: string | undefined): void;
  /** Called before a full resync. */
  onAway(reason: string): void;
}

/** Maximum sequence numbers consumed between checks of the source. */
const numbersAtOnce = 50_000;

/** Drives one cutover: copies the source, waits for its writers to stop, then compares. */
export class Cutover {
  readonly #meridian: Meridian;
  readonly #move: Move;
  readonly #options: CutoverOptions;
  #hasStopped: boolean;
  #writtenAtMs = Date.now();
  #stage: "copying" | "waiting" | "compared" = "copying";

  constructor(meridian: Meridian, move: Move, options: CutoverOptions) {
    this.#meridian = meridian;
    this.#move = move;
    this.#options = options;
    this.#hasStopped = options.writersStopped === undefined;
  }

  /** @throws {MigrationError} CONFLICT if nodes differ; INTERRUPTED if the signal aborts. */
  async run(): Promise<{ readonly nodes: number; readonly pauseMs: number }> {
    let nodes: number | undefined;
    const listener = {
      onApplied: async (event: SourceEvent, mirror: Mirror, written: number) => {
        if (event.kind === "whole") refusePartial(event, this.#move.to, "nothing was cut over");
        refuseDifferences(mirror);
        if (!(await this.#isDone(event, mirror, written))) return false;
        await mirror.setAccess();
        await mirror.touch({ cutOverMs: Date.now() });
        nodes = mirror.wanted.size;
        return true;
      },
      onKept: () => undefined,
      onAway: (reason: string) => this.#options.onAway(reason),
    };
    await followSource(this.#meridian, this.#move, listener, this.#options.signal);
    if (nodes !== undefined) return { nodes, pauseMs: Date.now() - this.#writtenAtMs };
    throw new MigrationError("INTERRUPTED", "interrupted: nothing was cut over");
  }

  /** Whether the target has everything, and the source is not written to any more. */
  async #isDone(event: SourceEvent, mirror: Mirror, written: number): Promise<boolean> {
    if (event.kind !== "current") {
      if (this.#stage === "compared") this.#stage = "waiting";
      if (event.kind === "changes" && written > 0) this.#noteWrite(event);
      return false;
    }
    // Advance the sequence counters before the writers stop, leaving little for the downtime.
    if (!(await mirror.raiseNumbers(numbersAtOnce))) return false;
    if (this.#stage === "copying") {
      this.#stage = "waiting";
      this.#options.onCopied();
      if (!this.#hasStopped) void this.#awaitWriters();
    }
    const isQuiet = Date.now() - this.#writtenAtMs >= this.#options.quietMs;
    if (!this.#hasStopped || !isQuiet) return false;
    if (this.#stage === "compared") return true;
    this.#options.onComparing(mirror.wanted.size);
    const differences = await this.#compare(mirror);
    if (differences === 0) this.#stage = "compared";
    return false;
  }

  /** Rereads the whole source and returns the number of nodes that had to be written. */
  async #compare(mirror: Mirror): Promise<number> {
    const snapshot = await readSource(this.#move);
    refusePartial(snapshot, this.#move.to, "nothing was cut over");
    return await mirror.apply(snapshot);
  }

  async #awaitWriters(): Promise<void> {
    await this.#options.writersStopped?.();
    this.#hasStopped = true;
    this.#writtenAtMs = Math.max(this.#writtenAtMs, Date.now() - this.#options.quietMs);
  }

  #noteWrite({ nodes, gone }: Extract<SourceEvent, { kind: "changes" }>): void {
    this.#writtenAtMs = Date.now();
    const path = nodes.find(({ ephemeral }) => ephemeral !== true)?.path ?? gone[0];
    if (this.#hasStopped) this.#options.onLateWrite(path);
  }
}

function refuseDifferences({ kept }: Mirror): void {
  const [first] = kept;
  if (first === undefined) return;
  const [path, reason] = first;
  const more = kept.size === 1 ? "" : `; \`migrate verify\` names ${kept.size - 1} more`;
  const message = `${path} ${reason}${more}`;
  throw new MigrationError("CONFLICT", message);
}
