import { sleep } from "@meridian/serving";
import { defaultReplicate, type Zone, zonesPath } from "@meridian/tree";
import { hasCode, MeridianError } from "@meridian/wire";
import type { ZoneEntry } from "@meridian/zones";
import type { Homes } from "./move-drain.ts";
import type { HomedZone } from "./move-refusal.ts";
import type { PlatformContext } from "./platform-context.ts";
import { silentMs, type ZoneCopy } from "./regions-asked.ts";
import { theNode } from "./tables.ts";

/** How long a copy must be unused before it is dropped. Watchers learn of a move meanwhile. */
const unusedMs = 15_000;
const lookPeriodMs = 5_000;
const pollMs = 50;

/** Returns a zone that a further cluster copies. Its mirrors stay as they are. */
export function copiedTo(zone: HomedZone, stored: ZoneEntry, cluster: string): ZoneEntry {
  return { ...keepingMirrors(zone, stored), copiedBy: [...(zone.copiedBy ?? []), cluster] };
}

/** Returns a zone that spells out the `replicate` of its entry. The default depends on the home. */
export function keepingMirrors(zone: ZoneEntry, stored: ZoneEntry = zone): ZoneEntry {
  return { ...zone, replicate: zone.replicate ?? defaultReplicate(stored) };
}

/** Returns a zone that has arrived at a home that copied it. The old home keeps a copy. */
export function arrived(
  zone: ZoneEntry,
  { from, to }: Pick<Homes, "from" | "to">,
  old: ZoneCopy,
  isGroup: boolean,
): ZoneEntry {
  const { acks: _, acksShort: __, ...strict } = zone;
  const stores = { ...Object.fromEntries(old.stores.map((root) => [root, from])), ...zone.stores };
  const copies = { copiedBy: [...(zone.copiedBy ?? []), from], stores };
  return uncopied(
    { ...(isGroup ? strict : zone), consistency: isGroup ? "strict" : "regional", ...copies },
    to,
  );
}

/** Returns a zone whose old region acknowledges writes in place of the new one. */
export function keepingAcks<Entry extends ZoneEntry>(zone: Entry, from: string, to: string): Entry {
  const { acks, replicate } = zone;
  if (acks === undefined || typeof replicate !== "object" || !replicate.includes(to)) return zone;
  return { ...zone, replicate: [...new Set([...replicate, from])] };
}

/** Returns a zone that a cluster does not copy, nor serve etcd stores of. */
export function uncopied(
  { copiedBy = [], stores = {}, ...zone }: ZoneEntry,
  cluster: string,
): ZoneEntry {
  const others = copiedBy.filter((name) => name !== cluster);
  const left = Object.entries(stores).filter(([, name]) => name !== cluster);
  return {
    ...zone,
    ...(others.length > 0 && { copiedBy: others }),
    ...(left.length > 0 && { stores: Object.fromEntries(left) }),
  };
}

/**
 * Waits until the new home has its first copy of a zone, and the old one follows the new, as do
 * those `groups` that answer. If the copy is still growing at `untilMs`, returns the number of its
 * nodes. `isOver` ends the wait.
 * @throws {MeridianError} REGION_UNAVAILABLE if it has made no progress.
 */
export async function firstCopy(
  homes: Homes & { readonly groups: readonly string[] },
  version: number,
  untilMs: number,
  isOver: () => boolean,
): Promise<number | undefined> {
  const { prefix, from, to, asked, clock } = homes;
  const counts = new Set<number>();
  do {
    // A cluster that is copying the global tier has no position in it to wait for.
    const request = { zoneDigest: { path: prefix } };
    const { response, servedBy } = await asked.ask(to, request, clock.nowMs() + silentMs);
    if (isOver()) return undefined;
    const { zoneDigest, index = 0, positions = [] } = response ?? {};
    const isCopied = positions.some((at) => at.cluster === from && at.index > 0);
    if (isCopied && (zoneDigest?.zonesVersion ?? 0) >= version) {
      const reached = { cluster: to, incarnation: servedBy?.incarnation ?? 1, index };
      await asked
        .copy(from, prefix, clock.nowMs() + silentMs, [reached])
        .catch((error: unknown) => {
          // The old home stops following the new one if another change ends the copy.
          if (!isOver() || !hasCode(error, "REGION_UNAVAILABLE")) throw error;
        });
      const others = homes.groups.filter((group) => group !== to);
      await Promise.all(others.map((group) => asked.copyIfAny(group, prefix, [reached])));
      return undefined;
    }
    counts.add(zoneDigest?.arrivingNodes ?? 0);
    await sleep(clock, pollMs * counts.size);
  } while (clock.nowMs() < untilMs);
  if (counts.size > 1) return Math.max(...counts);
  throw new MeridianError("REGION_UNAVAILABLE", `${to} is not receiving the zone from ${from}`);
}

/** Ends the copies that moves have left behind, so that their clusters shed the zones' writes. */
export class MoveCopies {
  readonly #context: PlatformContext;
  /** Since when each copy has been unused, by cluster and zone. */
  #unusedSinceMs: ReadonlyMap<string, number> = new Map();
  #nextAtMs = 0;

  constructor(context: PlatformContext) {
    this.#context = context;
  }

  /** Runs periodically on the leader. */
  look(): void {
    const { member, clock, log } = this.#context;
    if (clock.nowMs() < this.#nextAtMs || !member.tree.holding.isSelective) return;
    this.#nextAtMs = Infinity;
    void this.#release()
      .catch((error: unknown) =>
        log.warn({ error: String(error) }, "failed to end a zone's mirror"),
      )
      .finally(() => (this.#nextAtMs = clock.nowMs() + lookPeriodMs));
  }

  async #release(): Promise<void> {
    const { member, tables, clock } = this.#context;
    const { zonesInForce } = member.tree;
    const copies = zonesInForce.flatMap((zone) => {
      return (zone.copiedBy ?? []).map((cluster) => {
        return { zone, cluster, key: `${cluster} ${JSON.stringify(zone)}` };
      });
    });
    const verdicts = await Promise.all(copies.map((it) => this.#isUnused(it.zone, it.cluster)));
    const unused = copies.filter((_, at) => verdicts[at]);
    const before = this.#unusedSinceMs;
    const nowMs = clock.nowMs();
    this.#unusedSinceMs = new Map(unused.map(({ key }) => [key, before.get(key) ?? nowMs]));
    const due = unused.filter(({ key }) => nowMs - (before.get(key) ?? nowMs) >= unusedMs);
    await tables.edit(theNode, () => {
      if (due.length === 0 || member.tree.zonesInForce !== zonesInForce) return undefined;
      const zones = tables.zones.map((entry) => {
        const own = due.filter(({ zone }) => zone.prefix === entry.prefix);
        return own.reduce((zone, { cluster }) => uncopied(zone, cluster), entry);
      });
      return { [zonesPath]: zones };
    });
  }

  async #isUnused({ prefix, moving }: Zone, cluster: string): Promise<boolean> {
    if (moving !== undefined) return false;
    const copy = await this.#context.asking().copyIfAny(cluster, prefix);
    return copy?.isInUse === false && copy.arrivingNodes === 0;
  }
}
