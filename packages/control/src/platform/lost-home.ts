import type { AuditedCaller } from "@meridian/serving";
import {
  fenceAfter,
  groupOf,
  mayHold,
  otherHolders,
  type Position,
  zonesPath,
} from "@meridian/tree";
import {
  blocked,
  type Encodable,
  type IMoveZone,
  type IZoneMove,
  MeridianError,
} from "@meridian/wire";
import { shell, zoneAt, type ZoneEntry, zonesWith } from "@meridian/zones";
import { keepingAcks } from "./move-copies.ts";
import { type HomedZone, movableZone, refused } from "./move-refusal.ts";
import { takeBack } from "./move-run.ts";
import type { PlatformContext } from "./platform-context.ts";
import { reachedBy, type RegionsAsked, type ZoneCopy } from "./regions-asked.ts";
import type { Tables } from "./tables.ts";
import { isStoreZone, lostRevisions } from "./store-moves.ts";

/** A region's copy of a zone, and how far it has replicated from the lost home. */
interface Candidate {
  readonly region: string;
  readonly copy: ZoneCopy;
  readonly kept: Position;
}

/**
 * Assigns a zone whose home is lost to the region with the most recent copy. The lost home may
 * still issue fencing tokens behind a partition, so the new home's tokens begin above all tokens of
 * that incarnation.
 *
 * The lost home may also still reach a region that acknowledges its writes. A zone with `acks` is
 * therefore sealed before the copies are compared: a region that answers has the seal, and
 * acknowledges nothing beyond its answer.
 *
 * No switch is proposed after `untilMs`: a caller that has timed out looks the outcome up in the
 * table, which shows no sign of a takeover that is still asking the regions.
 */
export async function moveLost(
  context: PlatformContext,
  { prefix, to, id, dryRun }: IMoveZone,
  caller: AuditedCaller,
  untilMs: number,
): Promise<Encodable<IZoneMove>> {
  const { member, tables, clock, asking } = context;
  const asked = asking();
  const { regions } = member.tree;
  const isDone = (): boolean => zoneAt(tables.zones, prefix)?.moved?.id === id;
  const { home: present = "", moved: before } = zoneAt(tables.zones, prefix) ?? {};
  if (before !== undefined && isDone()) {
    const copy = await confirmation(context, present, prefix, untilMs);
    const kept = { ...before, cluster: before.from };
    return { ...reportOf(prefix, { region: present, copy, kept }), step: stepOf(copy) };
  }
  const zone = lostZone(tables.zones, prefix, to, regions);
  const { home: from } = zone;
  if ((await asked.copyIfAny(from, prefix)) !== undefined) {
    throw blocked(`${from} is reachable, not lost: move ${prefix} normally, without data loss`);
  }
  let best = await bestCopy(asked, zone, to, regions);
  if (dryRun) return reportOf(prefix, best);
  const current = (): HomedZone => {
    const { home = from } = zoneAt(tables.zones, prefix) ?? {};
    if (home !== from) throw blocked(`${prefix} has already moved to ${home}`);
    if (clock.nowMs() > untilMs) {
      const message = `the takeover ran out of time and ${prefix} remains in ${from}`;
      throw new MeridianError("REGION_UNAVAILABLE", `${message}: try again with a longer deadline`);
    }
    return lostZone(tables.zones, prefix, best.region, regions);
  };
  let seal: string | undefined;
  try {
    if (zone.acks !== undefined) {
      seal = await sealLost(tables, caller, current, { to: best.region, id });
      best = await bestCopy(asked, current(), to, regions);
    }
    const { region: home, copy, kept } = best;
    await tables.edit(caller, () => {
      if (isDone()) return undefined;
      const known = current();
      const { moving } = zoneAt(tables.zones, prefix) ?? {};
      if (known.acks !== undefined && (seal === undefined || moving?.id !== seal)) {
        const message = `${prefix} changed during the takeover and remains in ${from}: try again`;
        throw new MeridianError("REGION_UNAVAILABLE", message);
      }
      const { incarnation, index } = kept;
      const highest = { fence: member.tree.holding.zones.fenceIn(prefix) };
      const fence = fenceAfter(highest, { incarnation: incarnation + 1, index: 1 }, copy);
      const revision = Math.max(copy.storeRevision, known.moved?.revision ?? 0) + lostRevisions;
      const numbers = { fence, ...(isStoreZone(member.tree, prefix) && { revision }) };
      const moved = { from, incarnation, index, since: copy.index, ...numbers, isLost: true, id };
      return {
        [zonesPath]: zonesWith(tables.zones, prefix, {
          ...keepingAcks(known, from, home),
          home,
          moved,
        }),
      };
    });
  } catch (error) {
    if (seal === id) await takeBack(tables, caller, prefix, id);
    throw error;
  }
  const step = stepOf(await confirmation(context, best.region, prefix, untilMs));
  return { ...reportOf(prefix, best), step };
}

/**
 * The new home's copy, if it responds by `untilMs`. The zone has moved by now, so neither an error
 * nor silence may fail the call.
 */
function confirmation(
  { clock, asking }: PlatformContext,
  home: string,
  prefix: string,
  untilMs: number,
): Promise<ZoneCopy | undefined> {
  return new Promise((resolve) => {
    const giveUp = (): void => resolve(undefined);
    const cancel = clock.after(Math.max(0, untilMs - clock.nowMs()), giveUp);
    void asking().copyIfAny(home, prefix).then(resolve, giveUp).finally(cancel);
  });
}

/**
 * Marks a zone as being taken over, and returns the id of the mark, which may be another caller's.
 * If the takeover dies, the leader ends the seal like that of any abandoned move.
 */
async function sealLost(
  tables: Tables,
  caller: AuditedCaller,
  current: () => HomedZone,
  { to, id }: { readonly to: string; readonly id: string },
): Promise<string> {
  let seal = id;
  await tables.edit(caller, () => {
    const zone = current();
    const own = tables.zones.find(({ prefix }) => prefix === zone.prefix);
    seal = own?.moving?.isLost === true ? own.moving.id : id;
    if (own?.moving?.isLost === true) return undefined;
    const isNew = own === undefined || own.moving?.isNew === true;
    const moving = { to, id, isLost: true, ...(isNew && { isNew }) };
    return { [zonesPath]: zonesWith(tables.zones, zone.prefix, { ...zone, moving }) };
  });
  return seal;
}

/** The last step of a takeover that is in the table, given the new home's answer. */
function stepOf(copy: ZoneCopy | undefined): string {
  return copy === undefined ? "switched" : "started";
}

/**
 * Returns the zone if it can be moved. Any move in progress is abandoned, because its source is
 * gone.
 */
function lostZone(
  zones: readonly ZoneEntry[],
  prefix: string,
  to: string,
  regions: readonly string[],
): HomedZone {
  const settled = zones.map((zone) => {
    const { moving: _, ...open } = zone;
    return open;
  });
  const known = zoneAt(settled, prefix);
  if (known?.consistency === "strict") {
    const command = shell`meridian global force-promote --cluster ${groupOf(known)}`;
    const remedy = `if it has lost its quorum, see \`${command}\``;
    throw refused(`${prefix} is strict, and its group fails over by itself: ${remedy}`);
  }
  const any = regions.find((region) => region !== known?.home && mayHold(known ?? {}, region));
  if (to === "" && any === undefined && known?.consistency === "regional") {
    throw blocked(`no region other than ${known.home} may hold ${prefix}, so there is no mirror`);
  }
  return movableZone(settled, prefix, to || (any ?? ""), regions);
}

async function bestCopy(
  asked: RegionsAsked,
  zone: HomedZone,
  to: string,
  regions: readonly string[],
): Promise<Candidate> {
  const { prefix, home } = zone;
  const others = regions.filter((region) => region !== home && mayHold(zone, region));
  const answers = others.map(async (region): Promise<readonly Candidate[]> => {
    const copy = await asked.copyIfAny(region, prefix);
    return copy === undefined ? [] : [{ region, copy, kept: reachedBy(copy, home) }];
  });
  const found = (await Promise.all(answers)).flat().filter(({ kept }) => kept.index > 0);
  const [best] = found.toSorted((a, b) => byHistory(a, b) || +a.copy.isTorn - +b.copy.isTorn);
  if (best === undefined) {
    const message = `no reachable region has a mirror of ${prefix}: ${others.join(", ")}`;
    throw new MeridianError("REGION_UNAVAILABLE", message);
  }
  refuseSilentHolders(zone, found, regions);
  if (to === "" && best.copy.isTorn) {
    throw refused(
      `${best.region} has the best mirror of ${prefix}, but was resyncing ${home} and may have ` +
        `half of a multi: wait for ${home}, or ` +
        shell`accept that with \`--to ${best.region}\``,
    );
  }
  const wanted = to === "" ? best : found.find(({ region }) => region === to);
  if (wanted === undefined) {
    throw new MeridianError("REGION_UNAVAILABLE", `${to} is unreachable or has no mirror`);
  }
  if (byHistory(wanted, best) === 0) return wanted;
  const lack = `${to} has the history of ${home} up to ${wanted.kept.index}`;
  throw refused(
    `${lack}, but ${best.region} has it up to ${best.kept.index}: move ${prefix} there`,
  );
}

/**
 * Refuses a takeover while a region without a known copy may have acknowledged a write. One such
 * region is enough whatever the zone asks for now, since its `acks` may have been raised from 1. It
 * may even go on acknowledging, if it is cut off together with the home.
 */
function refuseSilentHolders(
  zone: HomedZone,
  found: readonly Candidate[],
  regions: readonly string[],
): void {
  const { prefix, home, acks, replicate = "all", residency } = zone;
  if (acks === undefined) return;
  const holders = otherHolders({ replicate, residency }, home, regions);
  const silent = holders.filter((holder) => !found.some(({ region }) => region === holder));
  if (silent.length === 0) return;
  const message =
    `acknowledged writes of ${prefix} may be only in ${silent.join(", ")}, where no complete ` +
    "mirror responds: try again when one does, or accept their loss with " +
    shell`\`meridian zone put ${prefix} --acks async\``;
  throw new MeridianError("REGION_UNAVAILABLE", message);
}

/** Orders copies by history length, longest first. */
function byHistory({ kept: a }: Candidate, { kept: b }: Candidate): number {
  return b.incarnation - a.incarnation || b.index - a.index;
}

function reportOf(
  prefix: string,
  { region, copy, kept }: Omit<Candidate, "copy"> & { readonly copy: ZoneCopy | undefined },
): Encodable<IZoneMove> {
  const { nodes = 0, bytes = 0, ephemerals = 0, ageMs: keptAgeMs = 0 } = copy ?? {};
  const size = { nodes, bytes, ephemerals };
  return { prefix, from: kept.cluster, to: region, ...size, kept, keptAgeMs, isTorn: copy?.isTorn };
}
