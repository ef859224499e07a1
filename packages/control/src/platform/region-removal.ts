import type { AuditedCaller } from "@meridian/serving";
import { absencesPath, type RegionEntry, regionsPath, zonesPath } from "@meridian/tree";
import { blocked, MeridianError } from "@meridian/wire";
import type { PlatformContext } from "./platform-context.ts";
import { adviceFor, obstaclesOf, zonesOnlyIn, zonesWithout } from "./region-obstacles.ts";
import { type RegionsAsked, silentMs } from "./regions-asked.ts";
import { handOverStores } from "./store-handover.ts";
import type { TableEdit } from "./tables.ts";

/** The result of checking whether a region can be removed. */
export interface Survey {
  readonly obstacles: readonly string[];
  /** Regions that did not respond. */
  readonly silent: readonly string[];
  /** Regions that have applied only a part of a copy of it. */
  readonly torn: readonly string[];
}

/** Time allowed for the other regions to receive a leaving region's last writes. */
const drainMaxMs = 10_000;

/**
 * Removes a region without losing any write that it has acknowledged.
 *
 * 1. The region is marked `leaving` in the region list, and stops accepting writes.
 * 2. Its own zones must still be empty, and all other regions must receive its last writes.
 *    Otherwise, the list is reverted.
 * 3. A single write marks the region `removed` and deletes it from the zone table.
 *
 * As with a move, several members may drive the same removal.
 */
export class RegionRemoval {
  readonly #context: PlatformContext;
  readonly #region: string;
  readonly #asked: RegionsAsked;

  constructor(context: PlatformContext, region: string) {
    this.#context = context;
    this.#region = region;
    this.#asked = context.asking();
  }

  /** Asks all regions which data is still homed in the leaving region. */
  async survey(): Promise<Survey> {
    const { regions } = this.#context.member.tree;
    const found = await Promise.all(regions.map((region) => this.#livingIn(region)));
    const silent = regions.filter((_, at) => found[at] === undefined);
    const living = new Set(found.flatMap((each) => each?.living ?? []));
    const torn = regions.filter((_, at) => found[at]?.isTorn);
    return {
      obstacles: [...this.#obstacles(silent.includes(this.#region)), ...living],
      silent,
      torn,
    };
  }

  /** Runs step 1 of the removal. With `isLost`, does not wait for unresponsive regions. */
  async begin(caller: AuditedCaller, isLost: boolean): Promise<void> {
    await this.#context.tables.edit(caller, () => {
      return this.#entry?.state === "removed" ? undefined : this.#listWith("leaving", isLost);
    });
  }

  /** Runs steps 2 and 3. @throws {MeridianError} with the cause, if the region is not removed. */
  async finish(caller: AuditedCaller): Promise<void> {
    const { tables, member, log } = this.#context;
    const region = this.#region;
    let cause = new MeridianError("BAD_VERSION", "its removal was cancelled");
    const since = this.#entry?.sinceMs;
    const isOver = (): boolean => this.#entry?.state !== "leaving" || this.#entry.sinceMs !== since;
    try {
      const isLost = await this.#drain();
      if (!isOver()) await handOverStores(this.#context, region);
      await tables.edit(caller, () => {
        if (isOver()) return undefined;
        refuseObstacles(this.#obstacles(isLost));
        const away = member.tree.absences.filter((absence) => absence.region !== region);
        return {
          ...this.#listWith("removed", isLost),
          [zonesPath]: zonesWithout(tables.zones, region, member.tree.regions),
          ...(away.length < member.tree.absences.length && { [absencesPath]: away }),
        };
      });
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      cause = error;
      await tables.edit(caller, () => (isOver() ? undefined : this.#listWith("added", false)));
    }
    if (member.tree.isRemoved(region)) return log.info({ region }, "a region was removed");
    throw new MeridianError(cause.code, `${region} was not removed: ${cause.description}`, {
      cause,
    });
  }

  /** Drains the leaving region. Returns whether some region may still lack its writes. */
  async #drain(): Promise<boolean> {
    const { member, clock } = this.#context;
    const { obstacles, silent } = await this.survey();
    refuseObstacles(obstacles);
    if (this.#entry?.isLost !== true) refuseSilent(silent, this.#region);
    if (silent.includes(this.#region)) return true;
    const untilMs = clock.nowMs() + drainMaxMs;
    const { incarnation, index } = await this.#asked.copy(this.#region, zonesPath, untilMs);
    const last = [{ cluster: this.#region, incarnation, index }];
    const others = member.tree.regions.filter((name) => ![this.#region, ...silent].includes(name));
    try {
      await Promise.all(others.map((other) => this.#asked.copy(other, zonesPath, untilMs, last)));
      return silent.length > 0;
    } catch (error) {
      if (error instanceof MeridianError && this.#entry?.isLost === true) return true;
      throw error;
    }
  }

  /**
   * The data homed in the leaving region, as seen by the region `asked`, and whether its copy is
   * torn; undefined if that region does not respond.
   */
  async #livingIn(
    asked: string,
  ): Promise<{ living: readonly string[]; isTorn: boolean } | undefined> {
    const { tables, member, clock } = this.#context;
    const region = this.#region;
    const others = member.tree.regions.filter((name) => name !== region);
    const zones = zonesOnlyIn(tables.zones, region);
    const paths = [zonesPath, ...zones.map(({ prefix }) => prefix)];
    const [own, ...copies] = await Promise.all(paths.map((at) => this.#asked.copyIfAny(asked, at)));
    if (own === undefined || copies.includes(undefined)) return undefined;
    const filled = zones.filter((_, at) => (copies[at]?.nodes ?? 0) > 1 || copies[at]?.bytes !== 0);
    const living = filled.map((zone) => adviceFor(zone, region, others));
    if (asked !== region) return { living, isTorn: own.tornBy.includes(region) };
    const request = { receipts: { limit: 1 } };
    const { response } = await this.#asked.ask(region, request, clock.nowMs() + silentMs);
    // Provisional writes settle in order, and the newest is listed first.
    if (response?.receipts?.receipts[0]?.state === "PENDING")
      living.push(`${region} has provisional writes: wait until \`meridian receipts\` lists none`);
    return { living, isTorn: false };
  }

  #obstacles(isLost: boolean): readonly string[] {
    const { member, topology } = this.#context;
    const { zonesInForce: zones, regions } = member.tree;
    return obstaclesOf(this.#region, { zones, regions, topology: topology() }, isLost);
  }

  get #entry(): RegionEntry | undefined {
    return this.#context.member.tree.regionList.find(({ region }) => region === this.#region);
  }

  #listWith(state: RegionEntry["state"], isLost: boolean): TableEdit {
    const members = state === "removed" ? [] : (this.#entry?.members ?? []);
    return listWith(this.#context, { region: this.#region, state, members, isLost });
  }
}

/** Returns the region list with some entries replaced. */
export function listWith(
  { member, clock }: PlatformContext,
  ...entries: readonly Omit<RegionEntry, "sinceMs">[]
): TableEdit {
  const others = member.tree.regionList.filter((it) =>
    entries.every(({ region }) => region !== it.region),
  );
  const sinceMs = Math.floor(clock.wallMs());
  return { [regionsPath]: [...others, ...entries.map((entry) => ({ ...entry, sinceMs }))] };
}

/** @throws {MeridianError} BAD_ARGUMENTS if there are obstacles. */
export function refuseObstacles(obstacles: readonly string[]): void {
  if (obstacles.length > 0) throw blocked(obstacles.join("; "));
}

/** @throws {MeridianError} REGION_UNAVAILABLE if any region is unresponsive. */
export function refuseSilent(silent: readonly string[], region: string): void {
  if (silent.length === 0) return;
  const lost =
    `writes that exist only in ${region} would be lost; ` + "force the removal to accept that";
  throw new MeridianError("REGION_UNAVAILABLE", `no response from ${silent.join(", ")}: ${lost}`);
}
