import { type Clock, sleep } from "@meridian/serving";
import { blocked, MeridianError } from "@meridian/wire";
import { shell } from "@meridian/zones";
import { reachedBy, type RegionsAsked, type ZoneCopy } from "./regions-asked.ts";

/** A zone, its old and new home, and a client for querying them. */
export interface Homes {
  readonly prefix: string;
  readonly from: string;
  readonly to: string;
  readonly asked: RegionsAsked;
  readonly clock: Clock;
}

/** The state of both homes after the zone has stopped changing. */
export interface Drained {
  readonly old: ZoneCopy;
  readonly copy: ZoneCopy;
}

/** What makes a comparison of a zone costly. */
export type Size = Pick<ZoneCopy, "nodes"> & Partial<Pick<ZoneCopy, "ephemerals" | "sessions">>;

/** Maximum time for the new home to catch up. After that, the old home resumes accepting writes. */
export const drainMaxMs = 10_000;
/** Maximum lag of the new home behind the old one at which writes may be stopped. */
const behindMaxMs = 3_000;
/** Minimum interval between comparisons of the two homes. It increases if comparisons are slow. */
const comparedMs = 25;
const nodesPerMs = 5_000;
/** A comparison visits every session and ephemeral node, in a tenth to a fifth of this time. */
const visitsPerMs = 100;
/**
 * Maximum number of concurrent comparisons. Those that start in the first second may all block on
 * the seal.
 */
const comparisonsMax = 64;

/**
 * Waits until the new home has nearly caught up, without blocking writes, or until `isOver`.
 * Returns the old home's copy of the zone.
 * @throws {MeridianError} REGION_UNAVAILABLE if it has not caught up by `untilMs`.
 */
export async function approach(
  homes: Homes,
  untilMs: number,
  isOver: () => boolean,
): Promise<ZoneCopy> {
  const { prefix, from, to, asked, clock } = homes;
  for (;;) {
    const sinceMs = clock.nowMs();
    const old = await asked.copy(from, prefix, untilMs);
    if (old.backend !== "") {
      const remedy = shell`run \`meridian backends switch meridian --region ${from}\` first`;
      throw new MeridianError(
        "BAD_ARGUMENTS",
        `${old.backend} is the primary backend there: ${remedy}`,
      );
    }
    for (;;) {
      const copy = await asked.copy(to, prefix, untilMs);
      if (isCaughtUp(copy, old, from)) break;
      if (isOver()) return old;
      if (clock.nowMs() > untilMs) throw farBehind(to, clock.nowMs() - sinceMs);
      await sleep(clock, Math.max(pauseMsAfter(old), pauseMsAfter(copy)));
    }
    const behindMs = clock.nowMs() - sinceMs;
    if (behindMs <= behindMaxMs) return old;
    if (clock.nowMs() > untilMs) throw farBehind(to, behindMs);
  }
}

/**
 * Compares the two homes' copies of a sealed zone until they match. Returns undefined once `isOver`
 * is true. Comparisons overlap, because a response may come from a distant region and writes are
 * blocked in the meantime. `first` is the size of the zone, if known.
 */
export function drain(
  { prefix, from, to, asked, clock }: Homes,
  first: Size,
  isOver: () => boolean,
  isStore: boolean = false,
): Promise<Drained | undefined> {
  const untilMs = clock.nowMs() + drainMaxMs;
  return new Promise((resolve, reject) => {
    let open = 0;
    let size = first.nodes;
    let pauseMs = pauseMsAfter(first);
    let cancel = (): void => undefined;
    const end = (settle: () => void): void => {
      cancel();
      settle();
    };
    const compare = async (): Promise<void> => {
      open += 1;
      const [old, copy] = await Promise.all([
        asked.copy(from, prefix, untilMs),
        asked.copy(to, prefix, untilMs),
      ]);
      open = open - 1;
      size = old.nodes;
      pauseMs = Math.max(pauseMsAfter(old), pauseMsAfter(copy));
      // The new home would delete ephemeral nodes whose sessions are unknown to it.
      const hasSessions =
        copy.strangers === 0 && (!isStore || old.storeDigest === copy.storeDigest);
      if (hasSessions && old.digest === copy.digest) end(() => resolve({ old, copy }));
      else if (clock.nowMs() > untilMs) end(() => reject(unequal(from, to, { old, copy })));
    };
    const next = (): void => {
      if (isOver()) return resolve(undefined);
      cancel = clock.after(pauseMs, next);
      if (open < (size === 0 ? 1 : comparisonsMax))
        compare().catch((error: unknown) => end(() => reject(error as Error)));
    };
    next();
  });
}

/**
 * Refuses to part the nodes of a plain session. Its renewals would reach one home, which lacks the
 * other nodes and so could not tell the client that they expire.
 */
export function refuseSplit({ splitsSession }: ZoneCopy): void {
  if (!splitsSession) return;
  const cause =
    "a session of plain gRPC calls, or of a store, owns znodes both in this zone and in another";
  throw blocked(`${cause}: let its program open one for each zone`);
}

/** The interval that leaves a home time for other work, such as taking over sessions. */
function pauseMsAfter({ nodes, ephemerals = 0, sessions = 0 }: Size): number {
  return comparedMs + nodes / nodesPerMs + (ephemerals + sessions) / visitsPerMs;
}

/** Whether a copy has everything that the original had when it was queried. */
function isCaughtUp(copy: ZoneCopy, old: ZoneCopy, home: string): boolean {
  const { incarnation, index } = reachedBy(copy, home);
  return (
    copy.digest === old.digest ||
    incarnation > old.incarnation ||
    (incarnation === old.incarnation && index >= old.index)
  );
}

function farBehind(to: string, behindMs: number): MeridianError {
  const seconds = Math.ceil(behindMs / 1_000);
  const message = `${to} is ${seconds} s behind; try again when it has caught up`;
  return new MeridianError("REGION_UNAVAILABLE", message);
}

function unequal(from: string, to: string, { old, copy }: Drained): MeridianError {
  if (copy.strangers === 0 && old.digest === copy.digest) {
    const message = `${to} has not received the store's sessions, or their ids are in use there`;
    return new MeridianError("REGION_UNAVAILABLE", message);
  }
  const found = `${copy.nodes} of the ${old.nodes} znodes in ${from}`;
  const owners = `unknown sessions, or by leases whose ids are in use in ${to}`;
  const unknown = copy.strangers === 0 ? "" : `, ${copy.strangers} owned by ${owners}`;
  return new MeridianError("REGION_UNAVAILABLE", `${to} has received only ${found}${unknown}`);
}
