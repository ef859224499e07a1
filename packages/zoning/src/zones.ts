import {
  blocked,
  hasCode,
  invalidArgument,
  type IZoneFit,
  MeridianError,
  missing,
  type OperationOptions,
} from "@meridian/wire";
import {
  covers,
  effectOnZxids,
  effectsOf,
  settingsAt,
  settingsOf,
  unmatchedRegion,
  type ZoneChange,
  zoneOf,
  type ZoneSettings,
  zonesPath,
  zonesWith,
} from "@meridian/zones";
import type { PlatformAccess } from "./access.ts";
import { refuseIdleSettings } from "./idle-settings.ts";
import { awaitSwap, swapping } from "./residency-swap.ts";
import { checkAcks } from "./zone-acks.ts";
import { awaitChange } from "./platform-request.ts";
import {
  type HomeMove,
  type HomeMoveOptions,
  type HomeMovePlan,
  type LostHome,
  move,
  moveLost,
  planMove,
} from "./zone-move.ts";
import { readZones, type ZoneFile } from "./zone-file.ts";
import { changedRanges, measuredRanges } from "./zone-ranges.ts";
import { checkResidency, holdersOf } from "./zone-residency.ts";
import type { ZonePlan } from "./zone-plan.ts";

/** Maximum number of attempts when another client writes the table concurrently. */
const attemptsMax = 16;

/**
 * Manages zones, which set the guarantees for each path. The zone table is stored in a strict zone,
 * and every cluster applies a change as soon as it receives it.
 */
export class Zones {
  readonly #context: PlatformAccess;

  /** Use `Meridian.zones` instead of calling this constructor. */
  constructor(context: PlatformAccess) {
    this.#context = context;
  }

  /** Lists all zones in the table. */
  async list(options: OperationOptions = {}): Promise<readonly ZoneSettings[]> {
    return (await readZones(this.#context.client, options)).zones;
  }

  /**
   * Returns the zone that covers a path, or undefined if no zone covers it, in which case the path
   * is not writable.
   */
  async show(path: string, options: OperationOptions = {}): Promise<ZoneSettings | undefined> {
    if (typeof path !== "string" || !path.startsWith("/")) {
      throw invalidArgument("a path must begin with a slash", path, "BAD_PATH");
    }
    return zoneOf(await this.list(options), path);
  }

  /** Reports the effects of a change without applying it. An undefined `change` means deletion. */
  async plan(
    prefix: string,
    change: ZoneChange | undefined,
    options: OperationOptions = {},
  ): Promise<ZonePlan> {
    return await this.#onLatest(options, async (file) => {
      const plan = this.#plan(file.zones, prefix, change);
      return (await this.#firstStep(file, plan, options)).plan;
    });
  }

  /**
   * Creates a zone, or updates the given settings of an existing one.
   * @throws {MeridianError} BAD_ARGUMENTS if the settings are invalid or existing data is
   * incompatible; OVERLOADED if every attempt conflicts with another writer.
   */
  put(prefix: string, change: ZoneChange, options: OperationOptions = {}): Promise<ZonePlan> {
    return this.#change(prefix, change, options);
  }

  /**
   * Deletes a zone; its paths inherit the parent zone's policy. Rejects with the same errors as
   * `put`, and also with NO_NODE if the zone does not exist.
   */
  remove(prefix: string, options: OperationOptions = {}): Promise<ZonePlan> {
    return this.#change(prefix, undefined, options);
  }

  /**
   * Reports the effects of moving a zone to another home, without moving it.
   * @throws {MeridianError} BAD_ARGUMENTS, with the cause, when the move would be refused.
   */
  async planMove(
    prefix: string,
    to: string,
    options: HomeMoveOptions = {},
  ): Promise<HomeMovePlan & Pick<ZonePlan, "effects">> {
    this.#context.checkOptions?.("move", options);
    const plan = await planMove(this.#context, { prefix, to }, options);
    const before = settingsAt(await this.list(options), prefix);
    const consistency = this.#context.directory.sites.groups.includes(to) ? "strict" : "regional";
    const after = settingsOf(prefix, before, undefined, { consistency, home: to });
    return { ...plan, effects: [...effectsOf(before, after), effectOnZxids] };
  }

  /**
   * Moves a zone to a region, where it is regional, or to a group, where it is strict. The global
   * tier is the group `global`. Writes pause for about a second. Under a template such
   * as `/users/{region}`, `/users/apac` gets its own zone with the same policy. The servers
   * complete the move even if this client dies. Repeating the call waits for a move in progress,
   * and requesting a move to the old home rolls that move back.
   * @throws {MeridianError} BAD_ARGUMENTS, with the cause, when the zone cannot move there;
   * REGION_UNAVAILABLE when either home does not respond, in which case the zone is not moved;
   * UNKNOWN when the servers stop responding during the move, and `show` tells how it ended.
   */
  async move(prefix: string, to: string, options: HomeMoveOptions = {}): Promise<HomeMove> {
    this.#context.checkOptions?.("move", options);
    return await move(this.#context, { prefix, to }, options);
  }

  /**
   * Reports the effects of abandoning a zone's lost home, without doing so. If `to` is undefined,
   * the region with the most recent mirror takes over.
   * @throws {MeridianError} BAD_ARGUMENTS, with the cause, when the operation would be refused, for
   * example while the home still responds; REGION_UNAVAILABLE while the regions that do not
   * respond may be the only ones with a write that was acknowledged under `acks`.
   */
  async planLost(prefix: string, to?: string, options: OperationOptions = {}): Promise<LostHome> {
    this.#context.checkOptions?.("operation", options);
    return await moveLost(this.#context, { prefix, to, dryRun: true }, options);
  }

  /**
   * Abandons a lost home. The region with the most recent mirror takes over, and unreplicated
   * writes are lost; they are recorded in the lost home's journal if it returns. Templates are
   * handled as in `move`. Rejects with the same errors as `planLost`, and with UNKNOWN as `move`
   * does.
   */
  async moveLost(prefix: string, to?: string, options: OperationOptions = {}): Promise<LostHome> {
    this.#context.checkOptions?.("operation", options);
    return await moveLost(this.#context, { prefix, to }, options);
  }

  async #change(
    prefix: string,
    change: ZoneChange | undefined,
    options: OperationOptions,
  ): Promise<ZonePlan> {
    return await this.#onLatest(options, async (file) => {
      const desired = this.#plan(file.zones, prefix, change);
      const plan = await this.#write(file, desired, options).catch((error: unknown) => {
        throw aboutZone(prefix, error);
      });
      // Until a region learns of a residency rule, it forwards the zone's writes to all regions.
      const { residency = "all" } = plan.after ?? {};
      const holders =
        residency === "all" ? [] : holdersOf({ residency }, this.#context.directory.regions);
      await awaitChange(this.#context, options, holders);
      return plan;
    });
  }

  async #write(file: ZoneFile, plan: ZonePlan, options: OperationOptions): Promise<ZonePlan> {
    const { client, directory } = this.#context;
    const { zones, version } = file;
    const { prefix, after } = plan;
    const next = zonesWith(zones, prefix, after);
    // Only a dry run tells how many nodes were checked.
    const isChecked = changedRanges(zones, next, directory.regions).some(
      ({ condition }) => condition,
    );
    const step = isChecked ? await this.#firstStep(file, plan, options) : { plan, entry: after };
    const { nodes } = refuseMisfits(step.plan);
    await client.set(zonesPath, JSON.stringify(zonesWith(zones, prefix, step.entry)), {
      ...options,
      version,
    });
    if (step.entry !== after) await awaitSwap(this.#context, prefix, options);
    return { ...plan, nodes };
  }

  /** Judges a plan, and returns it with the entry that sets it off. */
  async #firstStep(
    file: ZoneFile,
    desired: ZonePlan,
    options: OperationOptions,
  ): Promise<{ readonly plan: ZonePlan; readonly entry: ZoneSettings | undefined }> {
    const plan = await this.#judged(file, desired, options);
    const entry = swapping(desired);
    if (plan.misfits.length === 0 || entry === undefined) return { plan, entry: desired.after };
    const { misfits } = await this.#judged(file, { ...desired, after: entry }, options);
    return { plan: { ...plan, misfits }, entry };
  }

  /** Runs `work` on the table, and again if it fails with BAD_VERSION. */
  async #onLatest(
    options: OperationOptions,
    work: (file: ZoneFile) => Promise<ZonePlan>,
  ): Promise<ZonePlan> {
    const backoff = this.#context.backoff();
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      try {
        return await work(await readZones(this.#context.client, options));
      } catch (error) {
        if (!hasCode(error, "BAD_VERSION")) throw error;
        await backoff.wait(error, options.signal);
      }
    }
    throw new MeridianError("OVERLOADED", `too many concurrent updates to ${zonesPath}; try again`);
  }

  #plan(zones: readonly ZoneSettings[], prefix: string, change: ZoneChange | undefined): ZonePlan {
    if (typeof prefix !== "string") throw invalidArgument("a zone prefix must be a path", prefix);
    const own = zones.find((zone) => zone.prefix === prefix);
    const before = settingsAt(zones, prefix);
    if (change === undefined && own === undefined) {
      const prefixes = zones.map((zone) => zone.prefix).join(", ");
      throw new MeridianError("NO_NODE", `there is no zone ${prefix}; the zones are ${prefixes}`);
    }
    const { groups } = this.#context.directory.sites;
    const kind = groups.includes(change?.home ?? "") && {
      consistency: change?.consistency ?? "strict",
    };
    const after = change && settingsOf(prefix, own, before, { ...change, ...kind });
    checkHome(after, this.#context.directory.regions, groups);
    if (after && change) {
      const holders = holdersOf(after, this.#context.directory.regions);
      checkAcks(after, change, holders);
      refuseIdleSettings({ own, after, change }, holders);
    }
    const others = zones.filter((zone) => zone !== own);
    const ruling = after ?? settingsAt(others, prefix);
    if (after !== undefined) checkResidency(after, this.#context.directory.sites);
    return {
      prefix,
      before,
      after,
      nodes: 0,
      misfits: [],
      effects: [...effectsOf(before, ruling), ...exceptionsTo(prefix, others)],
    };
  }

  /** Adds the servers' verdict to a plan. Fails with BAD_VERSION if they may mean another step. */
  async #judged(
    { zones, version }: ZoneFile,
    plan: ZonePlan,
    options: OperationOptions,
  ): Promise<ZonePlan> {
    const { client, directory } = this.#context;
    const next = zonesWith(zones, plan.prefix, plan.after);
    const table = JSON.stringify(next);
    const { misfits = [], sizes = [] } = await this.#fitOf(plan.prefix, table, options);
    if (misfits.length > 0 && (await readZones(client, options)).version !== version) {
      throw new MeridianError("BAD_VERSION", `${zonesPath} has changed`);
    }
    const changed = changedRanges(zones, next, directory.regions);
    const checked = measuredRanges(
      changed.filter(({ condition }) => condition),
      sizes,
    );
    const nodes = checked.reduce((sum, { size }) => sum + (size?.nodes ?? 0), 0);
    const ranges = measuredRanges(changed, sizes);
    return { ...plan, nodes, misfits, ranges };
  }

  /**
   * Asks the table's owner to check a new table with the clusters that it concerns.
   * @throws {MeridianError} BAD_ARGUMENTS if the settings are invalid.
   */
  async #fitOf(
    prefix: string,
    table: string,
    options: OperationOptions,
  ): Promise<Partial<IZoneFit>> {
    const fitZones = { table: Buffer.from(table), everywhere: true };
    try {
      const { response } = await this.#context.askOwner({ fitZones }, options);
      return response.zoneFit ?? {};
    } catch (error) {
      throw aboutZone(prefix, error);
    }
  }
}

/**
 * Validates a zone's home.
 * @throws {MeridianError} BAD_ARGUMENTS when the home of a zone is not a region.
 */
function checkHome(
  zone: ZoneSettings | undefined,
  regions: readonly string[],
  groups: readonly string[],
): void {
  const { consistency, home = "" } = zone ?? {};
  // The tree rejects a regional zone without a home, and reports what is missing.
  if (consistency !== "regional" || ["", "{region}"].includes(home)) return;
  const message = unmatchedRegion(home, regions);
  if (message === undefined) return;
  const strict = groups.length > 1 ? `; a strict zone may live in ${groups.join(", ")}` : "";
  throw missing(message + strict);
}

/** Names the regions of a template that have zones of their own, as after a move. */
function exceptionsTo(template: string, others: readonly ZoneSettings[]): readonly string[] {
  const depth = template.split("/").length;
  const own = others
    .map(({ prefix }) => prefix)
    .filter((it) => it.split("/").length === depth && covers(template, it));
  const isTold = own.length > 0 && template.includes("{region}");
  return isTold ? [`These zones keep their own settings: ${own.join(", ")}.`] : [];
}

function refuseMisfits(plan: ZonePlan): ZonePlan {
  const [misfit] = plan.misfits;
  if (misfit === undefined) return plan;
  const message = `cannot change ${plan.prefix}: ${misfit.path}: ${misfit.reason}`;
  throw blocked(message);
}

/** Rewrites a table error to name the zone by its prefix instead of its index. */
function aboutZone(prefix: string, error: unknown): unknown {
  if (!(error instanceof MeridianError) || error.code !== "BAD_ARGUMENTS") return error;
  const message = error.description.replace(/^zone \d+: /, `${prefix}: `);
  return new MeridianError(error.code, message, { cause: error, hint: error.hint });
}
