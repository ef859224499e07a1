import { setTimeout as sleep } from "node:timers/promises";

import type { Meridian } from "@meridian/client";
import {
  SilentSourceError,
  type Snapshot,
  snapshotOf,
  type SourceEvent,
  type SourceNode,
  startOf,
} from "@meridian/connectors";
import type { ImportSource } from "@meridian/connectors/address";
import { diagnose, hasCode, OperatorError } from "@meridian/input";
import { migrationRecordPath, shell } from "@meridian/tree";
import { unreachableCodes } from "@meridian/wire";

import { refuseLateImport } from "./late-import.ts";
import { MigrationError } from "./migration-error.ts";
import { mergedChanges } from "./merged-changes.ts";
import { Mirror, TargetMovedError } from "./mirror.ts";
import { named, type Omission, omissionsOf, refuseLosses } from "./omissions.ts";
import { loginOf, refuseOpenTarget, secretsAmong } from "./open-target.ts";
import { refusePartial } from "./partial-source.ts";
import { encodeRecord, readRecord, type StoredRecord, storedOf } from "./record.ts";
import { refuseProtectedTarget } from "./target-guards.ts";

/** A migration's source and target. */
export interface Move {
  /** The source's address, as the caller specified it. */
  readonly address: string;
  readonly source: ImportSource;
  readonly to: string;
  /** Overwrites changes that other clients made in the target. */
  readonly overwrite: boolean;
  /** Copies protected data even to a target that admits every client. */
  readonly acceptOpen?: boolean | undefined;
  /** Copies even if the source has something that Meridian cannot store. */
  readonly acceptLoss?: boolean | undefined;
  /** The file of the certificate that is shown to the source. */
  readonly cert?: string | undefined;
  /** Limits each wait for either side, and how long failures are retried. By default, nothing. */
  readonly answerMsMax?: number | undefined;
  /** Streams a snapshot of the source, then each change. */
  readonly events: (signal: AbortSignal) => AsyncIterable<SourceEvent>;
}

/** Callbacks for a running migration. */
export interface MoveListener {
  /** Called once, before the first write, with what the copy will lack. */
  readonly onOmissions: (omissions: readonly Omission[]) => void;
  /** Called after a source event is applied to the target. Return true to stop following. */
  onApplied(event: SourceEvent, mirror: Mirror, written: number): boolean | Promise<boolean>;
  readonly onKept: (path: string, reason: string) => void;
  /** Called with a sentence on nodes that other clients wrote, and that the source lacks. */
  readonly onStrays: (sentence: string) => void;
  /**
   * Called before a full resync, after either side failed or another client wrote to the target.
   */
  onAway(reason: string): void;
}

/** Interval between writes of the migration record while nothing changes. */
const touchMs = 10_000;
const retryMs = 1_000;
const awayCodes = [...unreachableCodes, "SESSION_EXPIRED", "COMPACTED"];

/**
 * Syncs the target with the source until the listener or `signal` stops it. A failure on either
 * side triggers a full resync, unless such failures have lasted for `answerMsMax`.
 * @throws {MigrationError} if the source is unreadable at the start, or the target belongs to
 * another migration.
 */
export async function followSource(
  meridian: Meridian,
  move: Move,
  listener: MoveListener,
  signal: AbortSignal,
): Promise<void> {
  const outage = new Outage(move.answerMsMax);
  const reportStrays = strayReporter(listener);
  const guardSecrets = secretsGuard(meridian, move);
  const open = mirrorOpener(meridian, move, listener);
  let hasBegun = false;
  while (!signal.aborted) {
    let mirror: Mirror | undefined;
    try {
      let touchedMs = 0;
      // Open the mirror after the first event, so an unreadable source leaves the target untouched.
      for await (const event of mergedChanges(sourceEvents(move, signal))) {
        if (!hasBegun && event.kind === "whole") {
          await refuseUnfitMove(meridian, move, event);
          listener.onOmissions(omissionsOf(move.address, event));
        }
        hasBegun = true;
        await guardSecrets(nodesOf(event));
        mirror ??= await open(nodesOf(event));
        const written = await withTarget(mirror, mirror.apply(event));
        if (event.kind === "whole" || Date.now() - touchedMs > touchMs) {
          touchedMs = Date.now();
          await withTarget(mirror, mirror.touch());
        }
        reportStrays(event, mirror);
        if (await listener.onApplied(event, mirror, written)) return;
        // A failure that follows every resync must count as one that lasts.
        if (event.kind === "current") outage.end();
      }
    } catch (error) {
      const reason = reasonToWait(error, hasBegun);
      if (reason === undefined) throw error;
      if (outage.isNews(reason, error)) listener.onAway(reason);
      if (hasCode(error, "SESSION_EXPIRED")) meridian.renew();
      await sleep(retryMs, undefined, { signal }).catch(() => undefined);
    } finally {
      await mirror?.[Symbol.asyncDispose]();
    }
  }
}

/**
 * Runs the checks before a command's first write. A migration that has begun goes on if its source
 * gets authentication, since that is how an operator stops etcd's writers for the cutover.
 * @throws {MigrationError} CONFLICT
 */
export async function refuseUnfitMove(
  meridian: Meridian,
  move: Move,
  snapshot: Snapshot,
): Promise<void> {
  const stored = await recordFor(meridian, move);
  refusePartial(snapshot, move.to, "nothing is copied");
  if (move.overwrite) await refuseProtectedTarget(meridian, { subtrees: [move.to] });
  if (stored === undefined) await refuseOpenTarget(meridian, move, loginOf(snapshot, move.cert));
  refuseLosses(omissionsOf(move.address, snapshot), move.acceptLoss);
}

/**
 * Returns true if the target may get znodes that ACLs protect, and false if `nodes` has none.
 * @throws {MigrationError} CONFLICT if they would be open, and no command has accepted that.
 */
export async function admitSecrets(
  meridian: Meridian,
  move: Move,
  nodes: readonly SourceNode[],
): Promise<boolean> {
  const secrets = secretsAmong(nodes);
  if (secrets === undefined) return false;
  const stored = await readRecord(meridian, move.to);
  if (stored?.record.acceptsOpen !== true) await refuseOpenTarget(meridian, move, secrets);
  return true;
}

/** Returns a function that calls `admitSecrets` until the target has passed it once. */
function secretsGuard(
  meridian: Meridian,
  move: Move,
): (nodes: readonly SourceNode[]) => Promise<void> {
  let isAdmitted = false;
  return async (nodes) => {
    isAdmitted ||= await admitSecrets(meridian, move, nodes);
  };
}

function nodesOf(event: SourceEvent): readonly SourceNode[] {
  return event.kind === "current" ? [] : event.nodes;
}

/** Returns a function that reports the target's nodes that the source lacks, each once. */
function strayReporter({ onStrays }: MoveListener): (event: SourceEvent, mirror: Mirror) => void {
  let known = new Set<string>();
  return (event, mirror) => {
    if (event.kind === "changes") return;
    const { strays } = mirror;
    const fresh = strays.filter((path) => !known.has(path));
    known = new Set(strays);
    if (fresh.length > 0) onStrays(`only the target has, and keeps, ${named(fresh)}`);
  };
}

/** A run of failures of either side, which are retried for a limited time. */
class Outage {
  readonly #limitMs: number;
  #reason = "";
  #sinceMs = 0;

  constructor(limitMs: number = Infinity) {
    this.#limitMs = limitMs;
  }

  /** Counts a failure, and returns whether its reason is new. @throws `error` once time is up. */
  isNews(reason: string, error: unknown): boolean {
    const last = this.#reason;
    if (last === "") this.#sinceMs = performance.now();
    // A wait that has timed out has used all the time by itself.
    const lastedMs = hasCode(error, "DEADLINE") ? Infinity : performance.now() - this.#sinceMs;
    if (lastedMs > this.#limitMs) throw error;
    this.#reason = reason;
    return reason !== last;
  }

  end(): void {
    this.#reason = "";
  }
}

/** Takes over the migration record, creating it if needed. */
async function beginMove(
  meridian: Meridian,
  move: Move,
  nodes: readonly SourceNode[],
): Promise<StoredRecord> {
  const { address, to } = move;
  const stored = await recordFor(meridian, move);
  const choice = move.acceptOpen === true ? ({ acceptsOpen: true } as const) : {};
  if (stored === undefined) {
    await createTarget(meridian, move, nodes);
    const progress = { token: "", others: [], currentMs: 0 };
    const fresh = { format: 1, source: address, ...progress, ...choice } as const;
    const { stat } = await meridian.create(migrationRecordPath(to), encodeRecord(fresh), {
      parents: true,
    });
    return storedOf(fresh, stat);
  }
  const { version } = stored;
  const record = { ...stored.record, ...choice };
  try {
    // Bumping the version fences any other command that is running this migration.
    const { stat } = await meridian.set(migrationRecordPath(to), encodeRecord(record), { version });
    return { ...stored, record, version: stat.version };
  } catch (error) {
    // The other command has written the record in the meantime.
    if (hasCode(error, "BAD_VERSION")) return await beginMove(meridian, move, nodes);
    throw error;
  }
}

/** Creates a missing target as ZooKeeper has it. Setting its data later would count a version. */
async function createTarget(
  meridian: Meridian,
  { source, to }: Move,
  nodes: readonly SourceNode[],
): Promise<void> {
  const root = source.kind === "zookeeper" ? nodes.find(({ path }) => path === to) : undefined;
  if (root === undefined || (await meridian.exists(to, { consistency: "strict" })).exists) return;
  await meridian.create(to, root.data, { parents: true, versionStart: root.version });
}

/**
 * Reads the record that a migration continues, if it has one.
 * @throws {MigrationError} CONFLICT if the target was cut over, or belongs to another migration.
 */
export async function recordFor(meridian: Meridian, move: Move): Promise<StoredRecord | undefined> {
  const { address, to } = move;
  const stored = await readRecord(meridian, to);
  if (stored === undefined) {
    await refuseLateImport(meridian, move.source, to, []);
    return undefined;
  }
  const { record } = stored;
  const hint = shell`to start over, run \`meridian delete ${migrationRecordPath(to)}\``;
  if (record.cutOverMs !== undefined) {
    const when = new Date(record.cutOverMs).toISOString();
    throw conflict(`${to} was cut over from ${record.source} at ${when}; ${hint}`);
  }
  if (record.source !== address)
    throw conflict(`${to} is already being migrated from ${record.source}; ${hint}`);
  return stored;
}

function conflict(message: string): MigrationError {
  return new MigrationError("CONFLICT", message);
}

/**
 * Returns a function that opens the target for each sync. A later one is refused if the record has
 * gone, since what protected the target may have gone with it.
 */
function mirrorOpener(
  meridian: Meridian,
  move: Move,
  { onKept }: MoveListener,
): (nodes: readonly SourceNode[]) => Promise<Mirror> {
  const { source, to, overwrite, answerMsMax } = move;
  const start = startOf(source, to);
  const kind = source.kind === "zookeeper" ? source.kind : "etcd";
  const options = { to, kind, start, overwrite, nowMs: () => Date.now(), onKept } as const;
  let hadRecord = false;
  return async (nodes) => {
    if (hadRecord && (await readRecord(meridian, to)) === undefined)
      throw conflict(`the migration's record in ${to} has been deleted: start it again`);
    const stored = await beginMove(meridian, move, nodes);
    hadRecord = true;
    return await Mirror.open(meridian, stored, { ...options, answerMsMax });
  };
}

/**
 * Streams the source's events.
 * @throws {MigrationError} with the source's address, if it cannot be read.
 */
export async function* sourceEvents(
  { address, events }: Pick<Move, "address" | "events">,
  signal: AbortSignal,
): AsyncGenerator<SourceEvent, undefined> {
  const all = events(signal)[Symbol.asyncIterator]();
  try {
    for (;;) {
      const { done, value } = await all.next().catch((error: unknown) => {
        if (error instanceof OperatorError) throw error;
        if (error instanceof SilentSourceError)
          throw new MigrationError("DEADLINE", `${address}: ${error.message}`);
        throw new SourceError(`${address}: ${(error as Error).message}`);
      });
      if (done === true) return undefined;
      yield value;
    }
  } finally {
    await all.return?.();
  }
}

/**
 * Reads the source once.
 * @throws {MigrationError} with the source's address, if it cannot be read.
 */
export function readSource(move: Pick<Move, "address" | "events">): Promise<Snapshot> {
  return snapshotOf((signal) => sourceEvents(move, signal));
}

/** Thrown if the source cannot be read. */
class SourceError extends MigrationError {
  constructor(message: string) {
    super("IO", message);
  }
}

/** Awaits `work`, but rejects early if the target's change stream fails. */
async function withTarget<T>(mirror: Mirror, work: Promise<T>): Promise<T> {
  work.catch(() => undefined);
  return await Promise.race([mirror.lost, work]);
}

/** Returns the message of a retryable error, or undefined if the error is fatal. */
function reasonToWait(error: unknown, hasBegun: boolean): string | undefined {
  if (error instanceof TargetMovedError) return error.message;
  const isPassing =
    (error instanceof SourceError && hasBegun) || awayCodes.some((code) => hasCode(error, code));
  return isPassing ? diagnose(error).message : undefined;
}
