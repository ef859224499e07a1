import type { AuditedCaller } from "@meridian/serving";
import { fenceAfter, type Tree, zonesPath } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import { zoneAt, type ZoneEntry, zonesRejoined, zonesWith } from "@meridian/zones";
import { drain, type Drained, drainMaxMs, type Homes, refuseSplit } from "./move-drain.ts";
import type { PlatformContext } from "./platform-context.ts";
import type { ZoneCopy } from "./regions-asked.ts";
import { type Tables, theNode } from "./tables.ts";
import { arrived, keepingAcks, keepingMirrors, uncopied } from "./move-copies.ts";

/** The last completed step of a move. */
export type MoveStep = "sealed" | "drained" | "switched" | "started" | "taken back";

/** A move that is recorded in the zone table. */
export interface SealedMove extends Pick<Homes, "prefix" | "from" | "to"> {
  readonly id: string;
  /** Number of znodes in the zone; 0 if unknown. */
  readonly nodes: number;
  readonly ephemerals?: number;
  /** Number of sessions in the old home. */
  readonly sessions?: number;
}

/**
 * Drives a sealed move to completion. Several members may drive the same move, because each step is
 * a compare-and-set on the zone table that requires the move to still be recorded there.
 *
 * 1. Drain: the new home catches up until its digest matches that of the sealed original. The
 *    old home registers the sessions that own ephemeral nodes with the new home.
 * 2. Switch: the table is updated with the new home. If the drain failed, `moving` is cleared
 *    instead, and the old home resumes accepting writes.
 * 3. Start: the new home accepts writes as soon as its own log contains the updated table.
 */
export class MoveRun {
  readonly move: SealedMove;
  step: MoveStep = "sealed";
  /** When this node began to seal the zone; undefined if another node sealed it. */
  sinceMs: number | undefined;
  /**
   * The new home's copy of the zone, and the longest write pause. Set once the new home has
   * started.
   */
  outcome: { readonly copy: ZoneCopy; readonly pauseMs: number } | undefined;
  /** Why the run ended before the new home started. */
  failure: MeridianError | undefined;
  readonly #context: PlatformContext;
  readonly #homes: Homes;
  readonly #waiters = new Set<() => void>();

  constructor(context: PlatformContext, move: SealedMove) {
    this.#context = context;
    this.move = move;
    this.#homes = { ...move, asked: context.asking(), clock: context.clock };
    this.#run().catch((error: unknown) => {
      if (!(error instanceof MeridianError)) throw error;
      this.failure = error;
      this.#reach(this.step);
    });
  }

  /**
   * Whether this member failed before it learnt how the move ends. Such a failure says nothing
   * about the move, which other members drive too.
   */
  get isBroken(): boolean {
    return this.failure !== undefined && (this.step === "sealed" || this.step === "drained");
  }

  /** Resolves when the run advances past the step `known`, when it fails, or after `forMs`. */
  async beyond(known: string, forMs: number): Promise<void> {
    if (this.step !== known || this.failure !== undefined) return;
    await new Promise<void>((resolve) => {
      const done = (): void => {
        cancel();
        this.#waiters.delete(done);
        resolve();
      };
      const cancel = this.#context.clock.after(forMs, done);
      this.#waiters.add(done);
    });
  }

  get #isStore(): boolean {
    return this.#context.member.tree.ownership(this.move.prefix).zone.moving?.isStore === true;
  }

  async #run(): Promise<void> {
    const { clock, tables, member, log } = this.#context;
    const { prefix, from, to, id } = this.move;
    const isOver = (): boolean => member.tree.ownership(prefix).zone.moving?.id !== id;
    let why = "the move was cancelled";
    try {
      if (from === to) throw new MeridianError("DEADLINE", "the client that closed it is gone");
      const drained = await drain(this.#homes, this.move, isOver, this.#isStore);
      if (drained !== undefined) await this.#switch(drained);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      why = error.description;
      await takeBack(tables, theNode, prefix, id);
    }
    const { home = from, moving } = zoneAt(tables.zones, prefix) ?? {};
    if (home !== to || from === to) {
      log.warn({ zone: prefix, from, to, why }, "zone move rolled back");
      this.step = "taken back";
      const now =
        moving === undefined ? "which accepts writes again" : "and another move has begun";
      const message =
        home === from
          ? `${prefix} remains in ${from}, ${now}: ${why}`
          : `another move has taken ${prefix} to ${home}`;
      throw new MeridianError("REGION_UNAVAILABLE", message);
    }
    this.#reach("switched");
    const copy = await this.#homes.asked
      .copy(to, prefix, clock.nowMs() + drainMaxMs)
      .catch(unconfirmed(this.move));
    const { sinceMs } = this;
    const pauseMs = sinceMs === undefined ? 0 : Math.max(1, Math.ceil(clock.nowMs() - sinceMs));
    log.info({ zone: prefix, from, to }, "zone moved");
    try {
      if (copy.strangers === 0) await this.#rejoin(copy);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      log.warn({ zone: prefix, error: error.message }, "a moved zone keeps its own entry");
    }
    this.outcome = { copy, pauseMs };
    this.#reach("started");
  }

  /** Records the new home in the table, unless the move has already ended. */
  async #switch(drained: Drained): Promise<void> {
    const { tables, member } = this.#context;
    const { prefix, from, to, id } = this.move;
    const hasGroup = member.tree.isGroup(from) || member.tree.isGroup(to);
    if (hasGroup || this.#isStore) refuseSplit(drained.old);
    // See `EarlyTables`: this cluster gets the table first, and may have watches on its mirror.
    const { cluster, holding } = member.tree;
    if (cluster !== from && cluster !== to && holding.has(prefix)) {
      const { incarnation, index } = drained.old;
      await this.#homes.asked.copyIfAny(cluster, prefix, [{ cluster: from, incarnation, index }]);
    }
    this.#reach("drained");
    await tables.edit(theNode, () => {
      const { zones } = tables;
      const known = zones.find((zone) => zone.prefix === prefix);
      if (known?.moving?.id !== id) return undefined;
      return {
        [zonesPath]: zonesWith(zones, prefix, switched(member.tree, known, this.move, drained)),
      };
    });
  }

  /**
   * Deletes the entry of a zone that has returned to the region given by its template, once all
   * regions know of the move and have followed the home up to it. Until then they need the entry to
   * ignore that home's superseded writes. If a region does not respond, the entry remains.
   */
  async #rejoin({ incarnation, index }: ZoneCopy): Promise<void> {
    const { tables, member } = this.#context;
    const { prefix, asked } = this.#homes;
    if (zonesRejoined(tables.zones, prefix) === undefined) return;
    const after = [{ cluster: this.move.to, incarnation, index }];
    const copies = member.tree.regions.map((region) => asked.copyIfAny(region, prefix, after));
    if ((await Promise.all(copies)).includes(undefined)) return;
    await tables.edit(theNode, () => {
      const zones = zonesRejoined(tables.zones, prefix);
      // A placement keeps the offset of these paths, so the template need not take it for all.
      const isPlaced = member.tree.holding.zones.placements.epoch > 0;
      return (
        zones && { [zonesPath]: isPlaced ? zonesWith(tables.zones, prefix, undefined) : zones }
      );
    });
  }

  #reach(step: MoveStep): void {
    this.step = step;
    for (const done of this.#waiters) done();
  }
}

/** Returns a zone's entry at the end of a move. */
export function switched(
  tree: Tree,
  sealed: ZoneEntry,
  move: Omit<SealedMove, "nodes">,
  { old, copy }: Drained,
): ZoneEntry {
  const { moving, ...zone } = sealed;
  const { prefix, from, to, id } = move;
  const { zones: table } = tree.holding;
  const fence = fenceAfter({ fence: table.fenceIn(prefix) }, old, copy);
  const fences = { fence, fenceBefore: table.fenceAt(prefix) };
  const { incarnation, index, digest } = old;
  const later = copy.incarnation > 1 && { sinceIncarnation: copy.incarnation };
  const isStore = moving?.isStore === true;
  const numbers = { ...later, ...fences, ...(isStore && { revision: old.storeRevision }) };
  const moved = { from, incarnation, index, since: copy.index, ...numbers, id, digest };
  const left = isStore ? { ...old, stores: [] } : old;
  // The tree may know nothing yet of a group without zones.
  const isGroup = !tree.regions.includes(to);
  const there =
    tree.isGroup(from) || isGroup
      ? arrived(
          { ...table.placementAt(prefix)?.dormant, ...keepingMirrors(zone) },
          move,
          left,
          isGroup,
        )
      : uncopied(keepingAcks(zone, from, to), to);
  return { ...there, home: to, moved };
}

/** Rewords an error that occurred after the switch, to state that the zone has moved. */
function unconfirmed({ prefix, to }: SealedMove): (cause: unknown) => never {
  return (cause) => {
    if (!(cause instanceof MeridianError)) throw cause;
    const message =
      `${prefix} has moved to ${to}, but whether it accepts writes there is not known: ` +
      `${cause.description}; see \`meridian status\``;
    throw new MeridianError("UNKNOWN", message, { cause });
  };
}

/** Reopens the old home of a zone for writes, unless the move `id` has ended. */
export async function takeBack(
  tables: Tables,
  caller: AuditedCaller,
  prefix: string,
  id: string,
): Promise<void> {
  await tables.edit(caller, () => {
    const { zones } = tables;
    const zone = zones.find((each) => each.prefix === prefix);
    if (zone?.moving?.id !== id) return undefined;
    const { moving, ...open } = zone;
    return { [zonesPath]: zonesWith(zones, prefix, moving.isNew === true ? undefined : open) };
  });
}
