import { utf8Bytes } from "@meridian/merge";
import { type AuditedCaller, checkZones, isPassing, sitesOf } from "@meridian/serving";
import { type Zone, zonesPath } from "@meridian/tree";
import {
  blocked,
  type Encodable,
  type IMoveZone,
  type IPlatformResult,
  type IZoneMove,
  MeridianError,
} from "@meridian/wire";
import { zoneAt, zonesWith } from "@meridian/zones";
import { moveLost } from "./lost-home.ts";
import { approach, drainMaxMs, type Homes, refuseSplit } from "./move-drain.ts";
import { checkQuotas, type HomedZone, movableZone } from "./move-refusal.ts";
import { MoveRun, type SealedMove, switched, takeBack } from "./move-run.ts";
import type { PlatformContext } from "./platform-context.ts";
import type { ZoneCopy } from "./regions-asked.ts";
import { arrived, copiedTo, firstCopy, keepingMirrors } from "./move-copies.ts";
import { checkStore, isStoreZone } from "./store-moves.ts";

/** Maximum time that a caller waits for the next step before receiving a response anyway. */
const stepMaxMs = 2_000;
/** A takeover is driven by the member that has sealed the zone, and ends within this time. */
const takeoverMaxMs = drainMaxMs + 5_000;
/** Maximum number of runs whose outcome a caller can still query. */
const runsMax = 1_024;

/**
 * Moves zones to other homes. A move is recorded as `moving` in the zone table; while it
 * is set, the zone's home rejects writes. Both the member that received the request and the leader
 * drive the move, so it completes even if a caller or a member dies.
 */
export class ZoneMoves {
  readonly #context: PlatformContext;
  readonly #runs = new Map<string, MoveRun>();
  /** When the leader first saw each move in the table. */
  #seenAtMs: ReadonlyMap<string, number> = new Map();

  constructor(context: PlatformContext) {
    this.#context = context;
  }

  /** Runs periodically on the leader, and drives each move in the table. */
  look(): void {
    const { member, clock } = this.#context;
    const nowMs = clock.nowMs();
    const seenAtMs = new Map<string, number>();
    for (const zone of member.tree.zonesInForce) {
      if (zone.moving === undefined) continue;
      const { id, isLost = false } = zone.moving;
      const sinceMs = this.#seenAtMs.get(id) ?? nowMs;
      seenAtMs.set(id, sinceMs);
      if (!isLost || nowMs - sinceMs > takeoverMaxMs) this.#join(zone);
    }
    this.#seenAtMs = seenAtMs;
  }

  /** Responds to a caller before `untilMs`. This node must have the current zone table. */
  async answer(
    request: IMoveZone,
    caller: AuditedCaller,
    untilMs: number,
  ): Promise<Encodable<IPlatformResult>> {
    const { lost, dryRun, step, prefix, to, id } = request;
    if (!lost && dryRun) return { move: await this.#plan(request, untilMs) };
    if (!lost && !["", "copying"].includes(step)) return await this.#follow(request, untilMs);
    const begin = (): Promise<Encodable<IZoneMove>> => {
      return lost
        ? moveLost(this.#context, request, caller, untilMs)
        : this.#start(request, caller, untilMs);
    };
    try {
      return { move: await begin() };
    } catch (error) {
      if (dryRun || !(error instanceof MeridianError) || isPassing(error)) throw error;
      // An earlier attempt of this request may have succeeded meanwhile, on another member.
      const { tables } = this.#context;
      await tables.sync();
      const { moving, moved } = zoneAt(tables.zones, prefix) ?? {};
      if (moved?.id !== id && (lost || moving?.to !== to)) throw error;
      return { move: await begin() };
    }
  }

  /** Waits for the next step of a move, which another member may have started. */
  async #follow(request: IMoveZone, untilMs: number): Promise<Encodable<IPlatformResult>> {
    const { member, clock } = this.#context;
    const { prefix, to, id, step } = request;
    const { zone, cluster = "" } = member.tree.ownership(prefix);
    const from = cluster === to ? (zone.moved?.from ?? "") : cluster;
    const known = zone.moving?.id === id ? this.#join(zone) : this.#runs.get(id);
    const run = known?.isBroken === false ? known : this.#drive({ prefix, from, to, id, nodes: 0 });
    await run.beyond(step, Math.min(stepMaxMs, untilMs - clock.nowMs()));
    const { copy, pauseMs = 0 } = run.outcome ?? {};
    const move = {
      ...run.move,
      ...sizeOf(copy),
      step: run.step,
      pauseMs,
      stores: member.tree.ownership(prefix).zone.stores,
    };
    return { move, failure: run.isBroken ? undefined : run.failure?.toWire() };
  }

  async #plan({ prefix, to }: IMoveZone, untilMs: number): Promise<Encodable<IZoneMove>> {
    const { member, asking } = this.#context;
    const zone = this.#movable(prefix, to);
    const homes = { prefix, from: zone.home, to };
    const old = await asking().copy(zone.home, prefix, untilMs);
    await this.#rehearse(homes, old);
    await asking().ask(to, { zoneDigest: { path: prefix } }, untilMs);
    if (!this.#hasGroup(homes) || isStoreZone(member.tree, prefix))
      return { ...homes, ...sizeOf(old) };
    const { stores } = arrived(zone, homes, old, member.tree.isGroup(to));
    return { ...homes, ...sizeOf(old), stores };
  }

  /** Refuses a move whose last step would be refused, before its first one changes anything. */
  async #rehearse(homes: Pick<Homes, "prefix" | "from" | "to">, old: ZoneCopy): Promise<void> {
    const { member, tables } = this.#context;
    const { prefix, to } = homes;
    const { zones } = member.tree.holding;
    this.#refuseSplit(homes, old);
    const zone = this.#movable(prefix, to);
    const move = { ...homes, id: "rehearsal" };
    if (zone.moving !== undefined) return;
    const sealed = keepingMirrors(zone, zoneAt(tables.zones, prefix));
    const entry = switched(member.tree, sealed, move, { old, copy: old });
    const table = utf8Bytes(JSON.stringify(zonesWith(tables.zones, prefix, entry)));
    const { error, zoneFit } = await checkZones(member, table, { isOwn: true });
    const [misfit] = zoneFit?.misfits ?? [];
    const reason = error?.message ?? (misfit && `${misfit.path}: ${misfit.reason}`);
    // The verdict may be about another step. The real one is judged in any case.
    if (reason === undefined || member.tree.holding.zones !== zones) return;
    const hasWoken = error !== undefined && zone.acks === undefined && entry.acks !== undefined;
    const remedy = hasWoken ? "; its earlier acks return with it, so widen `replicate` first" : "";
    throw blocked(`${prefix} cannot move to ${to}: ${reason}${remedy}`);
  }

  #refuseSplit(homes: Pick<Homes, "prefix" | "from" | "to">, old: ZoneCopy): void {
    if (this.#hasGroup(homes) || isStoreZone(this.#context.member.tree, homes.prefix))
      refuseSplit(old);
  }

  #movable(prefix: string, to: string): HomedZone {
    const { tables, member, topology } = this.#context;
    const { groups } = sitesOf(topology(), []);
    const zone = movableZone(tables.zones, prefix, to, member.tree.regions, groups);
    if (!zone.moving && this.#hasGroup({ from: zone.home, to })) checkQuotas(member.tree, zone);
    if (!zone.moving) checkStore(member.tree, prefix);
    return zone;
  }

  #hasGroup({ from, to }: Pick<Homes, "from" | "to">): boolean {
    return [from, to].some((home) => this.#context.member.tree.isGroup(home));
  }

  /**
   * Whether another change has made it pointless to wait for the new home. This is so whenever the
   * seal would be refused, which then tells the caller why.
   */
  #isOutdated(homes: Homes): boolean {
    try {
      this.#movable(homes.prefix, homes.to);
    } catch (error) {
      if (error instanceof MeridianError) return true;
      throw error;
    }
    return this.#hasLeft(homes) || this.#lacksCopy(homes);
  }

  /** Whether another change has taken a zone from its old home. */
  #hasLeft({ prefix, from }: Homes): boolean {
    return this.#context.member.tree.ownership(prefix).cluster !== from;
  }

  /** Whether the new home's copy has ended. One that an earlier move left may end at any time. */
  #lacksCopy(homes: Homes): boolean {
    const { copiedBy } = this.#context.member.tree.ownership(homes.prefix).zone;
    return this.#hasGroup(homes) && copiedBy?.includes(homes.to) !== true;
  }

  /** The groups that keep a copy of a zone, for the doors and watchers that they serve. */
  #copyingGroups(prefix: string): readonly string[] {
    const { tree } = this.#context.member;
    return (tree.ownership(prefix).zone.copiedBy ?? []).filter((name) => tree.isGroup(name));
  }

  /** Has the new home copy a zone that a group owns or copies, or will own. See `firstCopy`. */
  async #copy(homes: Homes, caller: AuditedCaller, untilMs: number): Promise<number | undefined> {
    const { tables, member, clock } = this.#context;
    const { prefix, from, to, asked } = homes;
    if (!this.#hasGroup(homes) && this.#copyingGroups(prefix).length === 0) return undefined;
    // Half of the time is left for the comparison and the seal.
    const copiedMs = (clock.nowMs() + untilMs) / 2;
    await this.#rehearse(homes, await asked.copy(from, prefix, untilMs));
    await asked.ask(to, { zoneDigest: { path: prefix } }, copiedMs);
    await tables.edit(caller, () => {
      const zone = this.#movable(prefix, to);
      const { zones } = tables;
      if (zone.copiedBy?.includes(to) === true) return undefined;
      return {
        [zonesPath]: zonesWith(zones, prefix, copiedTo(zone, zoneAt(zones, prefix) ?? zone, to)),
      };
    });
    const copying = { ...homes, groups: this.#copyingGroups(prefix) };
    const { version } = member.tree.zones();
    return await firstCopy(copying, version, copiedMs, () => this.#isOutdated(homes));
  }

  /** Seals the zone once the new home has nearly caught up, unless it is already sealed. */
  async #start(
    request: IMoveZone,
    caller: AuditedCaller,
    untilMs: number,
  ): Promise<Encodable<IZoneMove>> {
    const { tables, clock, asking } = this.#context;
    const { prefix, to } = request;
    const { home, moving, moved } = zoneAt(tables.zones, prefix) ?? {};
    if (moving !== undefined && home === to) return await this.#cancel(request, moving.id, caller);
    if (moved?.id === request.id) return { ...request, from: moved.from, step: "switched" };
    // The entry of a zone that has returned to its template is gone, with the record of the move.
    const done = this.#runs.get(request.id);
    if (done?.outcome !== undefined) return { ...done.move, step: "switched" };
    const { home: from } = this.#movable(prefix, to);
    if (moving !== undefined) {
      const { move } =
        this.#runs.get(moving.id) ?? this.#drive({ prefix, from, to, id: moving.id, nodes: 0 });
      return { ...move, ...sizeOf(await asking().copyIfAny(from, prefix)), step: "sealed" };
    }
    const homes = { prefix, from, to, asked: asking(), clock };
    const nodes = await this.#copy(homes, caller, untilMs).catch(unmoved(homes));
    if (nodes !== undefined) return { ...request, from, nodes, step: "copying" };
    const nearMs = Math.min(untilMs, clock.nowMs() + drainMaxMs);
    const near = approach(homes, nearMs, () => this.#isOutdated(homes));
    const old = await near.catch(unmoved(homes));
    if (!this.#isOutdated(homes)) await this.#rehearse(homes, old);
    const sinceMs = clock.nowMs();
    let id = request.id;
    let needsCopy = false;
    await tables.edit(caller, () => {
      const { zones } = tables;
      // A write whose outcome was unknown did apply, and the leader has completed the move.
      if (zoneAt(zones, prefix)?.moved?.id === id) return undefined;
      const zone = this.#movable(prefix, to);
      if (this.#hasLeft(homes)) {
        throw new MeridianError("BAD_VERSION", `${prefix} has changed meanwhile: try again`);
      }
      needsCopy = this.#lacksCopy(homes);
      if (needsCopy) return undefined;
      id = zone.moving?.id ?? id;
      if (zone.moving !== undefined) return undefined;
      const isNew = !zones.some((each) => each.prefix === prefix);
      const isStore = isStoreZone(this.#context.member.tree, prefix);
      const kind = { ...(isNew && { isNew }), ...(isStore && { isStore }) };
      const sealed = { ...zone, moving: { to, id, isDriven: true, ...kind } };
      return { [zonesPath]: zonesWith(zones, prefix, sealed) };
    });
    // The caller repeats its request, which starts a new copy.
    if (needsCopy) return { ...request, from, nodes: 0, step: "copying" };
    const move = { prefix, from, to, id, ...sizeOf(old) };
    const run = this.#runs.get(id) ?? this.#drive({ ...move, sessions: old.sessions });
    if (id === request.id) run.sinceMs = sinceMs;
    return { ...move, step: "sealed" };
  }

  async #cancel(
    { prefix, to }: IMoveZone,
    id: string,
    caller: AuditedCaller,
  ): Promise<Encodable<IZoneMove>> {
    const { tables, asking } = this.#context;
    await takeBack(tables, caller, prefix, id);
    const { home } = zoneAt(tables.zones, prefix) ?? {};
    if (home !== to) {
      throw new MeridianError("BAD_VERSION", `too late to cancel: ${prefix} has moved to ${home}`);
    }
    const size = sizeOf(await asking().copyIfAny(to, prefix));
    return { prefix, from: to, to, id, ...size, step: "taken back" };
  }

  /** Returns the run for a zone's move. A run that failed and left the zone sealed is restarted. */
  #join({ prefix, home: from, moving }: Zone): MoveRun {
    const { to = "", id = "" } = moving ?? {};
    const known = this.#runs.get(id);
    const isRunning = known !== undefined && (known.failure ?? known.outcome) === undefined;
    return isRunning ? known : this.#drive({ prefix, from, to, id, nodes: 0 });
  }

  #drive(move: SealedMove): MoveRun {
    const run = new MoveRun(this.#context, move);
    this.#runs.delete(move.id);
    this.#runs.set(move.id, run);
    const [oldest] = this.#runs.keys();
    if (this.#runs.size > runsMax && oldest !== undefined) this.#runs.delete(oldest);
    return run;
  }
}

function sizeOf(copy: ZoneCopy | undefined): Pick<IZoneMove, "nodes" | "bytes" | "ephemerals"> {
  const { nodes = 0, bytes = 0, ephemerals = 0 } = copy ?? {};
  return { nodes, bytes, ephemerals };
}

/** Rewords an error that occurred before sealing, to state that nothing was changed. */
function unmoved({ prefix, from }: Pick<SealedMove, "prefix" | "from">): (cause: unknown) => never {
  return (cause) => {
    if (!(cause instanceof MeridianError)) throw cause;
    const message =
      `${prefix} remains in ${from}, and writes were not paused: ` + `${cause.description}`;
    throw new MeridianError(cause.code, message, { cause });
  };
}
