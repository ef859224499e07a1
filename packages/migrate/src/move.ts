import { setTimeout as sleep } from "node:timers/promises";

import type { Meridian } from "@meridian/client";
import { type Snapshot, snapshotOf, type SourceEvent, startOf } from "@meridian/connectors";
import type { ImportSource } from "@meridian/connectors/address";
import { diagnose, hasCode, OperatorError } from "@meridian/input";
import { unreachableCodes } from "@meridian/wire";

import { refuseLateImport } from "./late-import.ts";
import { MigrationError } from "./migration-error.ts";
import { mergedChanges } from "./merged-changes.ts";
import { Mirror, TargetMovedError } from "./mirror.ts";
import { encodeRecord, readRecord, recordPath, type StoredRecord } from "./record.ts";

/** A migration's source and target. */
export interface Move {
  /** The source's address, as the caller specified it. */
  readonly address: string;
  readonly source: ImportSource;
  readonly to: string;
  /** Overwrites changes that other clients made in the target. */
  readonly overwrite: boolean;
  /** Streams a snapshot of the source, then each change. */
  readonly events: (signal: AbortSignal) => AsyncIterable<SourceEvent>;
}

/** Callbacks for a running migration. */
export interface MoveListener {
  /** Called after a source event is applied to the target. Return true to stop following. */
  onApplied(event: SourceEvent, mirror: Mirror, written: number): boolean | Promise<boolean>;
  readonly onKept: (path: string, reason: string) => void;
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
 * side triggers a full resync, unless such failures have lasted for `awayMsMax`.
 * @throws {MigrationError} if the source is unreadable at the start, or the target belongs to
 * another migration.
 */
export async function followSource(
  meridian: Meridian,
  move: Move,
  listener: MoveListener,
  signal: AbortSignal,
  awayMsMax: number = Infinity,
): Promise<void> {
  let hasBegun = false;
  let away = "";
  let awaySinceMs = 0;
  while (!signal.aborted) {
    let mirror: Mirror | undefined;
    try {
      let touchedMs = 0;
      // Open the mirror after the first event, so an unreadable source leaves the target untouched.
      for await (const event of mergedChanges(sourceEvents(move, signal))) {
        hasBegun = true;
        mirror ??= await openMirror(meridian, move, await beginMove(meridian, move), listener);
        const written = await withTarget(mirror, mirror.apply(event));
        if (event.kind === "whole" || Date.now() - touchedMs > touchMs) {
          touchedMs = Date.now();
          await withTarget(mirror, mirror.touch());
        }
        away = "";
        if (await listener.onApplied(event, mirror, written)) return;
      }
    } catch (error) {
      const reason = reasonToWait(error, hasBegun);
      if (reason === undefined) throw error;
      if (away === "") awaySinceMs = performance.now();
      else if (performance.now() - awaySinceMs >= awayMsMax) throw error;
      if (reason !== away) listener.onAway(reason);
      away = reason;
      if (hasCode(error, "SESSION_EXPIRED")) meridian.renew();
      await sleep(retryMs, undefined, { signal }).catch(() => undefined);
    } finally {
      await mirror?.[Symbol.asyncDispose]();
    }
  }
}

/** Takes over the migration record, creating it if needed. */
async function beginMove(meridian: Meridian, move: Move): Promise<StoredRecord> {
  const { address, to } = move;
  const stored = await readRecord(meridian, to);
  if (stored === undefined) {
    await refuseLateImport(meridian, move.source, to, []);
    const fresh = { format: 1, source: address, token: "", others: [], currentMs: 0 } as const;
    const { stat } = await meridian.create(recordPath(to), encodeRecord(fresh), { parents: true });
    return { record: fresh, version: stat.version, czxid: stat.czxid, mzxid: stat.mzxid };
  }
  const { record, version } = stored;
  const hint = `to start over, run \`meridian delete ${recordPath(to)}\``;
  if (record.cutOverMs !== undefined) {
    const when = new Date(record.cutOverMs).toISOString();
    throw conflict(`${to} was cut over from ${record.source} at ${when}; ${hint}`);
  }
  if (record.source !== address)
    throw conflict(`${to} is already being migrated from ${record.source}; ${hint}`);
  try {
    // Bumping the version fences any other command that is running this migration.
    const { stat } = await meridian.set(recordPath(to), encodeRecord(record), { version });
    return { ...stored, version: stat.version };
  } catch (error) {
    // The other command has written the record in the meantime.
    if (hasCode(error, "BAD_VERSION")) return await beginMove(meridian, move);
    throw error;
  }
}

function conflict(message: string): MigrationError {
  return new MigrationError("CONFLICT", message);
}

async function openMirror(
  meridian: Meridian,
  { source, to, overwrite }: Move,
  stored: StoredRecord,
  { onKept }: MoveListener,
): Promise<Mirror> {
  const start = startOf(source, to);
  const kind = source.kind === "zookeeper" ? source.kind : "etcd";
  const options = { to, kind, start, overwrite, nowMs: () => Date.now(), onKept } as const;
  return await Mirror.open(meridian, stored, options);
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
  const isPassing =
    error instanceof TargetMovedError ||
    (error instanceof SourceError && hasBegun) ||
    awayCodes.some((code) => hasCode(error, code));
  return isPassing ? diagnose(error).message : undefined;
}
