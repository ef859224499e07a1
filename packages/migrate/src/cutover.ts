import type { Meridian } from "@meridian/client";
import type { SourceEvent } from "@meridian/connectors";
import { durationText } from "@meridian/input";

import { Holders, holdersMsMax } from "./holders.ts";
import { MigrationError } from "./migration-error.ts";
import { homeOf, type Mirror } from "./mirror.ts";
import { admitSecrets, followSource, type Move, readSource } from "./move.ts";
import { type Omission, omissionsOf, refuseLosses } from "./omissions.ts";
import { refusePartial } from "./partial-source.ts";

/** What a cutover leaves if it fails now. */
export type CutoverState =
  | "not-cut-over" // The source has the data, and the target a copy.
  | "acls-set" // The same, but the copy may have some of the source's ACLs.
  | "unknown"; // The last write is on its way.

/** Options for `Cutover`. The move's `answerMsMax` limits every wait but that for the operator. */
export interface CutoverOptions {
  /** How long the source must stay unchanged. */
  readonly quietMs: number;
  /** Proceeds even if leases or sessions in the source still own nodes. */
  readonly abandonsSessions: boolean;
  readonly signal: AbortSignal;
  /**
   * Called once the copy is current. Resolves when all writers to the source have stopped.
   * Undefined if the writers have already stopped.
   */
  readonly writersStopped: (() => Promise<void>) | undefined;
  /**
   * Makes a cluster's doors report revisions above a number. It is called with 0 before the first
   * write, so that a caller that may not is refused in time.
   */
  raiseRevisions(cluster: string, above: number): Promise<void>;
  /** Called while the cutover waits for leases or sessions, with their nodes and the time left. */
  onHolders(text: string, leftMs: number): void;
  /** Called before the first write, with what the copy will lack. */
  readonly onOmissions: (omissions: readonly Omission[]) => void;
  /** See `MoveListener`. */
  readonly onStrays: (sentence: string) => void;
  /** Called before a step that changes the state. It begins as `not-cut-over`. */
  readonly onState: (state: CutoverState) => void;
  /** Called when the copy is current for the first time. */
  onCopied(): void;
  onComparing(nodes: number): void;
  /** Called if the source changes after its writers should have stopped. */
  onLateWrite(path: string | undefined): void;
  /** Called before a full resync. */
  onAway(reason: string): void;
}

/** The result of a cutover. */
export interface CutOver {
  readonly nodes: number;
  /** Time since the last write to the source. */
  readonly pauseMs: number;
  /** Number of nodes that leases or sessions in the source still owned. */
  readonly abandoned: number;
  readonly omissions: readonly Omission[];
}

/** Maximum number of sequence numbers to consume between checks of the source. */
const numbersAtOnce = 50_000;

/** Drives one cutover: copies the source, waits for its writers to stop, then compares. */
export class Cutover {
  readonly #meridian: Meridian;
  readonly #move: Move;
  readonly #options: CutoverOptions;
  readonly #holders = new Holders();
  /** Deadline of the wait for leases and sessions, or undefined before the wait starts. */
  #holdersUntilMs: number | undefined;
  /** When the source must be still. The time runs once its writers count as stopped. */
  #stillAtMs = Infinity;
  /** The source's revision at the last comparison. */
  #revision = 0;
  #omissions: readonly Omission[] = [];
  #hasStopped: boolean;
  #writtenAtMs = Date.now();
  #stage: "copying" | "waiting" | "compared" = "copying";

  constructor(meridian: Meridian, move: Move, options: CutoverOptions) {
    this.#meridian = meridian;
    this.#move = move;
    this.#options = options;
    this.#hasStopped = options.writersStopped === undefined;
  }

  /**
   * @throws {MigrationError} CONFLICT if nodes differ, or leases or sessions of the source do not
   * end; DEADLINE if a side is silent, or the source keeps changing; INTERRUPTED if the signal
   * aborts.
   */
  async run(): Promise<CutOver> {
    await this.#raiseRevisions(0);
    let nodes: number | undefined;
    const listener = {
      onApplied: async (event: SourceEvent, mirror: Mirror, written: number) => {
        if (event.kind === "whole")
          refusePartial(event, this.#move.to, "the cutover was not performed");
        refuseDifferences(mirror);
        this.#holders.take(event);
        if (!(await this.#isDone(event, mirror, written))) return false;
        await this.#raiseRevisions(this.#revision);
        if (mirror.access.size > 0) this.#options.onState("acls-set");
        await mirror.setAccess();
        this.#options.onState("unknown");
        await mirror.touch({ cutOverMs: Date.now() });
        nodes = mirror.wanted.size;
        return true;
      },
      onOmissions: this.#options.onOmissions,
      onKept: () => undefined,
      onStrays: this.#options.onStrays,
      onAway: (reason: string) => this.#options.onAway(reason),
    };
    await followSource(this.#meridian, this.#move, listener, this.#options.signal);
    if (nodes === undefined) {
      throw new MigrationError("INTERRUPTED", "interrupted: the cutover was not performed");
    }
    const pauseMs = Date.now() - this.#writtenAtMs;
    return { nodes, pauseMs, abandoned: this.#holders.size, omissions: this.#omissions };
  }

  /** Whether the target has caught up and writes to the source have stopped. */
  async #isDone(event: SourceEvent, mirror: Mirror, written: number): Promise<boolean> {
    if (event.kind !== "current") {
      if (event.kind === "changes" && written > 0) this.#noteWrite(event);
      if (this.#stage !== "compared") return false;
      this.#stage = "waiting";
      this.#refuseLateChange();
      return false;
    }
    // Advance the sequence counters before the writers stop, to keep the downtime short.
    if (!(await mirror.raiseNumbers(numbersAtOnce))) return false;
    if (this.#stage === "copying") {
      this.#stage = "waiting";
      this.#options.onCopied();
      if (!this.#hasStopped) void this.#awaitWriters();
    }
    if (this.#hasStopped) this.#stillAtMs = Math.min(this.#stillAtMs, Date.now() + this.#timeoutMs);
    const isQuiet = Date.now() - this.#writtenAtMs >= this.#options.quietMs;
    if (!this.#hasStopped || !isQuiet || this.#awaitsHolders()) return false;
    if (this.#stage === "compared") return true;
    this.#options.onComparing(mirror.wanted.size);
    if (await this.#compare(mirror)) this.#stage = "compared";
    else this.#refuseLateChange();
    return false;
  }

  get #timeoutMs(): number {
    return this.#move.answerMsMax ?? Infinity;
  }

  /** Called for a change of the source. @throws {MigrationError} once the time is up. */
  #refuseLateChange(path?: string): void {
    if (Date.now() < this.#stillAtMs) return;
    const cause = `${this.#move.address} is still changing after ${durationText(this.#timeoutMs)}`;
    const where = path === undefined ? "" : `, last at ${path}`;
    throw new MigrationError("DEADLINE", `${cause}${where}: stop its writers`);
  }

  /** Whether to wait for leases or sessions. @throws {MigrationError} once the time is up. */
  #awaitsHolders(): boolean {
    const { size, text } = this.#holders;
    if (size === 0 || this.#options.abandonsSessions) return false;
    this.#holdersUntilMs ??= Date.now() + Math.min(holdersMsMax, this.#timeoutMs);
    const leftMs = this.#holdersUntilMs - Date.now();
    if (leftMs <= 0) {
      const remedy = "stop their clients and let them expire, or add --abandon-sessions";
      const message = `the cutover was not performed: at ${this.#move.address}, ${text}; ${remedy}`;
      throw new MigrationError("CONFLICT", message);
    }
    this.#options.onHolders(text, leftMs);
    return true;
  }

  /** Rereads the whole source. Returns true if nothing remained to write or wait for. */
  async #compare(mirror: Mirror): Promise<boolean> {
    const snapshot = await readSource(this.#move);
    refusePartial(snapshot, this.#move.to, "the cutover was not performed");
    this.#revision = snapshot.revision ?? 0;
    this.#omissions = omissionsOf(this.#move.address, snapshot);
    refuseLosses(this.#omissions, this.#move.acceptLoss);
    await admitSecrets(this.#meridian, this.#move, snapshot.nodes);
    const isHeld = !this.#options.abandonsSessions && snapshot.nodes.some((it) => it.ephemeral);
    return (await mirror.apply(snapshot)) === 0 && !isHeld;
  }

  async #raiseRevisions(above: number): Promise<void> {
    const { source, to } = this.#move;
    // No door exposes Consul's indexes.
    if (source.kind === "consul") return;
    await this.#options.raiseRevisions(await homeOf(this.#meridian, to), above);
  }

  async #awaitWriters(): Promise<void> {
    await this.#options.writersStopped?.();
    this.#hasStopped = true;
    this.#writtenAtMs = Math.max(this.#writtenAtMs, Date.now() - this.#options.quietMs);
  }

  #noteWrite({ nodes, gone }: Extract<SourceEvent, { kind: "changes" }>): void {
    this.#writtenAtMs = Date.now();
    const path = nodes.find(({ ephemeral }) => ephemeral !== true)?.path ?? gone[0];
    this.#refuseLateChange(path);
    if (this.#hasStopped) this.#options.onLateWrite(path);
  }
}

function refuseDifferences({ kept }: Mirror): void {
  const [first] = kept;
  if (first === undefined) return;
  const [path, reason] = first;
  const more = kept.size === 1 ? "" : `; \`meridian migrate verify\` lists ${kept.size - 1} more`;
  const message = `${path} ${reason}${more}`;
  throw new MigrationError("CONFLICT", message);
}
