import type { GroupMember, Puller } from "@meridian/replica";
import type { Log, RemoteTree } from "@meridian/serving";
import { invariant } from "@meridian/transport";
import {
  type Absence,
  absencesPath,
  type LastSync,
  parseAbsences,
  type Position,
} from "@meridian/tree";
import { MeridianError } from "@meridian/wire";

/** Limits on the tombstones retained for an unreachable region. */
export interface Retention {
  /** Time without contact after which a region is marked as away. */
  readonly awayMs: number;
  /** Tombstone count above which a region is marked as away after at most a minute of silence. */
  readonly deletionsMax: number;
}

/** The default retention: one day, and about 100 MB of tombstones. */
export const defaultRetention: Retention = { awayMs: 86_400_000, deletionsMax: 200_000 };

/** Options for `Attendance`. */
export interface AttendanceOptions {
  readonly region: string;
  readonly member: GroupMember;
  readonly retention: Retention;
  readonly owner: RemoteTree;
  readonly log: Log;
  /** The pullers, keyed by the cluster that they follow. */
  readonly pullers: () => ReadonlyMap<string, Puller>;
}

/** How to pull from a cluster: not at all, incrementally, or as the source of a full resync. */
export type Pulling = "no" | "follow" | "copy";

/** Caps `awayMs` while there are too many tombstones. */
const silenceMaxMs = 60_000;
/** Maximum age of the absence list for it to be used in deciding to drop tombstones. */
const listAgeMaxMs = 3_000;
/**
 * How long each step of rejoining waits for unresponsive regions. By then they have either seen the
 * return, or their absence list is too stale for them to drop tombstones.
 */
const stepTimeoutMs = 10_000;
const retryMs = 1_000;
/** A mirror has at least this age if no member has heard from its origin since it started. */
const unknownAgeMs = 2 ** 40;

/** The steps by which an absent region rejoins; see `Attendance`. */
type Return =
  | { readonly step: "gathering"; readonly sinceMs: number }
  | {
      readonly step: "copying";
      readonly sinceMs: number;
      readonly from: string;
      readonly lastSync: LastSync;
    }
  | { readonly step: "merging"; readonly sinceMs: number };

/**
 * Marks regions as away when they are unreachable for too long, and resyncs this region if it was
 * marked as away. Otherwise tombstones would accumulate for a region that may never return. The
 * absence list is strict data, so all regions agree on which region must resync.
 *
 * Suppose apac was marked as away and reconnects:
 *
 * 1. It marks itself as returning, and waits until the others see that and retain tombstones.
 * 2. It copies the eventual zones from one region, and keeps the znodes that it has created since
 *    its last sync. Other znodes that the copy lacks were deleted, so apac drops them, and records
 *    its own writes to them in the journal.
 * 3. It merges the state of the other regions.
 * 4. It marks itself as back. The others copy apac and accept its changes again.
 *
 * Runs on the region's leader, for one term.
 */
export class Attendance {
  readonly #options: AttendanceOptions;
  readonly #startedAtMs: number;
  #return: Return | undefined;
  #isBusy = false;
  #pausedUntilMs = 0;

  /** The replica must be the leader and must have applied all entries from earlier terms. */
  constructor(options: AttendanceOptions) {
    invariant(options.member.replica.isSettled, "attendance starts on a settled leader");
    this.#options = options;
    this.#startedAtMs = options.member.clock.nowMs();
  }

  /** Returns the current mode for pulling another cluster's changes. */
  pullingOf(cluster: string): Pulling {
    const { tree } = this.#options.member;
    if (tree.isGroup(cluster)) return "follow";
    const state = stateOf(tree.absences, cluster);
    if (state === "away" || state === "returning") return "no";
    if (this.#return?.step !== "copying") return "follow";
    return this.#return.from === cluster ? "copy" : "no";
  }

  /** While this region copies another: how far that one has its writes. */
  get lastSync(): LastSync | undefined {
    return this.#return?.step === "copying" ? this.#return.lastSync : undefined;
  }

  /** Regions that need not see a tombstone before it is dropped. */
  get absent(): readonly string[] {
    const { member } = this.#options;
    if (this.#listAgeMs > listAgeMaxMs) return [];
    return member.tree.absences.flatMap(({ state, region }) => (state === "away" ? [region] : []));
  }

  /** Takes the next step, if there is one. Called several times a second. */
  observe(): void {
    const { member, log } = this.#options;
    const nowMs = member.clock.nowMs();
    if (this.#isBusy || nowMs < this.#pausedUntilMs) return;
    const next = this.#next(nowMs);
    if (next === undefined) return;
    this.#isBusy = true;
    this.#write(next)
      .catch((error: unknown) => {
        this.#pausedUntilMs = member.clock.nowMs() + retryMs;
        log.warn({ error: String(error) }, "failed to update the list of absent regions");
      })
      .finally(() => {
        this.#isBusy = false;
      });
  }

  /** The absence entry to write now, if any. */
  #next(nowMs: number): Absence | undefined {
    const { member, region } = this.#options;
    const own = member.tree.absences.find((absence) => absence.region === region);
    if (own?.state !== "returning") this.#return = undefined;
    switch (own?.state) {
      case "away":
        return this.#entry({ ...own, state: "returning" });
      case "returning":
        return this.#proceed(own, nowMs);
      case "back":
        return this.#complete(own) ?? this.#overdue(nowMs);
      case undefined:
        return this.#overdue(nowMs);
    }
  }

  /** Performs steps 1 to 4 of rejoining; see `Attendance`. */
  #proceed(own: Absence, nowMs: number): Absence | undefined {
    const { member, pullers } = this.#options;
    this.#return ??= { step: "gathering", sinceMs: nowMs };
    const { step, sinceMs } = this.#return;
    const isOver = nowMs - sinceMs > stepTimeoutMs;
    const others = this.#present;
    if (this.#return.step === "copying") {
      const copied = pullers().get(this.#return.from);
      if (copied?.isCopied === true) this.#return = { step: "merging", sinceMs: nowMs };
      else if (isOver && copied?.connected !== true) this.#return = undefined;
      return undefined;
    }
    if (step === "gathering") {
      const ready = others.filter((region) => this.#knowsOfReturn(region));
      const [from] = ready;
      if (from === undefined || (ready.length < others.length && !isOver)) return undefined;
      this.#return = { step: "copying", sinceMs: nowMs, from, lastSync: this.#syncOf(own, from) };
      return undefined;
    }
    const missing = others.filter((region) => this.#cursorOf(region) === 0);
    if (missing.length > 0 && !isOver) return undefined;
    return this.#entry({ ...own, state: "back", from: member.tree.appliedIndex, missing });
  }

  /**
   * How far a region has this one's writes. It may have more or fewer than the region that wrote
   * the list, and cannot tell if a zone change has reset its cursor.
   */
  #syncOf({ region, taken, takenMs, sinceMs }: Absence, from: string): LastSync {
    const seen = this.#options.pullers().get(from)?.seenOf(region) ?? 0;
    return { index: seen > 0 ? seen : taken, timeMs: takenMs > 0 ? takenMs : sinceMs };
  }

  /**
   * Makes the other regions copy this region again after it merges changes from a region that was
   * unreachable during the resync. Such changes are not part of this region's own history.
   */
  #complete(own: Absence): Absence | undefined {
    const present = this.#present;
    const missing = own.missing.filter((region) => {
      return present.includes(region) && this.#cursorOf(region) === 0;
    });
    if (missing.length === own.missing.length) return undefined;
    return this.#entry({ ...own, from: this.#options.member.tree.appliedIndex, missing });
  }

  /** Finds a region to mark as away, unless this region is itself partitioned. */
  #overdue(nowMs: number): Absence | undefined {
    const { member, retention, pullers } = this.#options;
    const { awayMs, deletionsMax } = retention;
    const { tree, clock } = member;
    if (this.#listAgeMs > listAgeMaxMs) return undefined;
    const isFull = tree.tombstoneCount > deletionsMax;
    const boundMs = isFull ? Math.min(silenceMaxMs, awayMs) : awayMs;
    const region = this.#present.find((other) => {
      const silentMs = Math.min(member.ageMs(other), nowMs - this.#startedAtMs);
      if (silentMs <= boundMs || pullers().get(other)?.connected === true) return false;
      // If that region returned within `boundMs`, then only this region is unable to reach it.
      const known = tree.absences.find((absence) => absence.region === other);
      return known === undefined || clock.wallMs() - known.sinceMs > boundMs;
    });
    if (region === undefined) return undefined;
    const ageMs = member.ageMs(region);
    const takenMs = Math.floor(clock.wallMs() - (ageMs < unknownAgeMs ? ageMs : boundMs));
    const synced = { taken: this.#cursorOf(region), takenMs };
    return this.#entry({ region, state: "away", sinceMs: 0, ...synced, from: 0, missing: [] });
  }

  #entry(absence: Absence): Absence {
    return { ...absence, sinceMs: Math.floor(this.#options.member.clock.wallMs()) };
  }

  /** Writes an entry to the absence list, unless the current list makes it obsolete. */
  async #write(entry: Absence): Promise<void> {
    const { owner, region, log } = this.#options;
    const node = await owner.read(absencesPath);
    const list = parseAbsences(new TextDecoder().decode(node?.data));
    const before = stateOf(list, entry.region);
    const isOwn = entry.region === region;
    const isGround = isOwn
      ? before !== undefined && (entry.state !== "returning" || before === "away")
      : isPresent(list, entry.region) && isPresent(list, region);
    if (!isGround) return;
    const others = list.filter((absence) => absence.region !== entry.region);
    const data = new TextEncoder().encode(JSON.stringify([...others, entry], undefined, 2));
    const path = absencesPath;
    const version = node?.stat?.version;
    try {
      await owner.write([
        version === undefined
          ? { create: { path, data, parents: true } }
          : { set: { path, data, version } },
      ]);
    } catch (error) {
      const isRaced =
        error instanceof MeridianError && ["BAD_VERSION", "NODE_EXISTS"].includes(error.code);
      if (isRaced) return;
      throw error;
    }
    log.warn({ region: entry.region, since: entry.sinceMs }, events[entry.state]);
  }

  /** The other regions, excluding those that are away or returning. */
  get #present(): readonly string[] {
    const { member, region } = this.#options;
    const { regions, absences } = member.tree;
    return regions.filter((other) => other !== region && isPresent(absences, other));
  }

  /** Whether a region has seen that this region is returning. */
  #knowsOfReturn(region: string): boolean {
    const { member, pullers } = this.#options;
    const { tree } = member;
    const { cluster } = tree.ownership(absencesPath);
    const noted = tree.stat(absencesPath)?.mzxid ?? 0;
    const puller = pullers().get(region);
    if (puller?.connected !== true) return false;
    return region === cluster || puller.seenOf(cluster ?? "") >= noted;
  }

  #cursorOf(region: string): number {
    const cursor: Position | undefined = this.#options.member.tree.cursors().get(region);
    return cursor?.index ?? 0;
  }

  /** Age of this region's copy of the absence list. */
  get #listAgeMs(): number {
    const { member, region } = this.#options;
    const { cluster = "" } = member.tree.ownership(absencesPath);
    return cluster === region ? 0 : member.ageMs(cluster);
  }
}

/** The log message for each new state. */
const events: Readonly<Record<Absence["state"], string>> = {
  away:
    "a region was disconnected for too long and " +
    "must resync from another region when it returns",
  returning: "this region was disconnected for too long and is resyncing from another region",
  back: "this region has resynced, and other regions accept its changes again",
};

function stateOf(list: readonly Absence[], region: string): Absence["state"] | undefined {
  return list.find((absence) => absence.region === region)?.state;
}

function isPresent(list: readonly Absence[], region: string): boolean {
  const state = stateOf(list, region);
  return state === undefined || state === "back";
}
