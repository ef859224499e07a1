import { type Backup, momentsOf, readBackups } from "@meridian/backup";
import type { Draw } from "../groups/shape.ts";
import { Findings } from "../scenario.ts";
import { reportMs } from "./commands.ts";
import { lackingFromMs, LastStates } from "./last-states.ts";
import type { Location, Locations } from "./location.ts";
import type { Plot } from "./plot.ts";
import { readIntact, restore, restoreCluster, type Restored } from "./restores.ts";
import type { World } from "./world.ts";

/** The age above which the manual calls a moment too old. */
const ageMsMax = 2 * reportMs + 10_000;
/** How long a report of a wiped location may be under way. */
const noticeMs = 3_000;

/** The moments `[fromMs, untilMs]`. */
interface Interval {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** What the last audit found of a plot. No later one may find less. */
interface Holdings {
  readonly atMs: number;
  readonly intervals: readonly Interval[];
  readonly state: number;
}

/** Compares all that the product says of backups with the histories of the plots. */
export class Judge {
  readonly #world: World;
  readonly #draw: Draw;
  readonly #plots: readonly Plot[];
  readonly #locations: Locations;
  readonly #holdings = new Map<Plot, Holdings>();
  /** The moment that a cluster has last shown for a plot. */
  readonly #shown = new Map<string, number>();
  readonly #lastStates: LastStates;
  /** The plot of the last finding. */
  #suspect: Plot | undefined;

  constructor(world: World, plots: readonly Plot[], locations: Locations) {
    this.#draw = world.sideDraw;
    this.#world = world;
    this.#plots = plots;
    this.#lastStates = new LastStates(plots);
    this.#locations = locations;
  }

  /** Checks the locations as they are now. No retention allows a loss from `keptFromMs` on. */
  async audit(keptFromMs: number): Promise<void> {
    const backups = await readIntact(this.#locations.all);
    for (const plot of this.#plots) {
      const { intervals } = momentsOf(backups, plot.target);
      const exact = intervals.filter(({ isExact }) => isExact);
      const state = await this.#latestState(backups, plot);
      const holdings = { atMs: this.#world.nowMs(), intervals: exact, state };
      this.#requireKept(plot, holdings, keptFromMs);
      this.#holdings.set(plot, holdings);
      if (state >= 0 || intervals.length > 0) await this.#requireLatest(backups, plot, state);
      await this.#requireClusterLatest(plot);
      await this.#requireMoments(backups, plot);
      // An operator may have only one location, in which a mirror is the best source.
      const { name } = this.#draw(this.#locations.all) ?? {};
      await this.#requireMoments(
        backups.filter(({ store }) => store.location === name),
        plot,
      );
    }
  }

  /** Checks each moment as soon as the platform shows it, for as long as the run lasts. */
  async watchReports(): Promise<never> {
    for (;;) {
      await this.#world.pause(100);
      for (const { plot, cluster, state, untilMs, location } of this.#coverage()) {
        const isOld = this.#world.nowMs() - untilMs > ageMsMax;
        if (state === "current" && isOld)
          this.#find("report", plot, `${cluster} shows ${this.#time(untilMs)} as current`);
        const key = `${cluster} ${plot.root}`;
        if (untilMs === 0 || this.#shown.get(key) === untilMs) continue;
        this.#shown.set(key, untilMs);
        await this.#requireShown(plot, untilMs, this.#locations.of(location));
      }
    }
  }

  /** Requires that the home of each plot shows a restorable moment after `sinceMs`. */
  async requireCovered(sinceMs: number): Promise<void> {
    const all = this.#coverage();
    for (const plot of this.#plots) {
      const shown = all.filter((it) => it.plot === plot);
      const [zone] = shown;
      if (shown.length !== 1 || zone?.state !== "current" || zone.untilMs < sinceMs) {
        const text = JSON.stringify(shown.map((it) => ({ ...it, plot: undefined })));
        this.#find("coverage", plot, `the faults have ended, and status shows ${text}`);
      }
      await this.#requireShown(plot, zone.untilMs, this.#locations.of(zone.location));
    }
  }

  /** Records each backup, and the spans that it claims, for the report of a failure. */
  async tellBackups(): Promise<void> {
    const backups = await readBackups(this.#locations.all.map(({ files }) => files));
    const { spans } = momentsOf(backups, this.#suspect?.target ?? { path: "/" });
    const tell = (text: string, facts: object): void => {
      const json = JSON.stringify(facts).replaceAll('"', "");
      this.#world.tell(`${text} ${json.replaceAll(/\d{13}/g, (it) => this.#time(Number(it)))}`);
    };
    for (const { store, manifest } of backups) {
      const { id, path, region, untilMs, coveredMs, indexes } = manifest;
      const own = spans.filter(({ backup }) => backup.manifest === manifest);
      const claims = own.map((span) => ({ ...span, backup: undefined }));
      tell(`${store.location}/${id}`, { path, region, untilMs, coveredMs, indexes, claims });
    }
  }

  /** What `status` shows of the plots. */
  #coverage() {
    const zones = this.#world.trees.flatMap((tree) => tree.backupCoverage(this.#world.nowMs()));
    return zones.flatMap((zone) => {
      const plot = this.#plots.find(({ root }) => root === zone.prefix);
      return plot === undefined ? [] : { ...zone, plot };
    });
  }

  async #requireShown(plot: Plot, atMs: number, location: Location): Promise<void> {
    if (this.#world.nowMs() - location.wipedMs < noticeMs) return;
    const backups = await readIntact([location]);
    const { intervals } = momentsOf(backups, plot.target);
    if (intervalAt(intervals, atMs))
      return await this.#requireRestore("report", backups, plot, atMs);
    // A snapshot has a cautious date until its backup goes on. Then a later moment replaces that.
    const what = `the last state in ${location.name}, of which status shows ${this.#time(atMs)},`;
    const state = await this.#identify("report", plot, what, restore(backups, plot, Infinity));
    const [least] = plot.statesAt(atMs);
    if (state < least) this.#find("report", plot, `${what} lacks write ${least}`);
  }

  async #requireMoments(backups: readonly Backup[], plot: Plot): Promise<void> {
    const { intervals, gaps, spans } = momentsOf(backups, plot.target);
    for (const { cause } of gaps) this.#world.counter.count(`gap: ${cause}`);
    for (const atMs of this.#drawMoments(plot, [...intervals, ...spans]))
      if (intervalAt(intervals, atMs)) await this.#requireRestore("moment", backups, plot, atMs);
  }

  /** A moment that is marked as approximate may have later writes, but must lack no earlier one. */
  async #requireRestore(kind: string, backups: readonly Backup[], plot: Plot, atMs: number) {
    const { isExact, isDated } = intervalAt(momentsOf(backups, plot.target).intervals, atMs) ?? {};
    const sources = new Set(backups.map(({ store }) => store.location));
    const what = `a restore at ${this.#time(atMs)} from ${[...sources].join()}`;
    const state = await this.#identify(kind, plot, what, restore(backups, plot, atMs));
    const [least, most] = plot.statesAt(atMs);
    const isVouched = isDated === true || kind === "report";
    if ((isVouched && state < least) || (isExact === true && state > most))
      this.#find(kind, plot, `${what} has write ${state}, not ${least} to ${most}`);
    this.#world.counter.count(`${kind}: ${isExact ? "exact" : "approximate"}`);
  }

  async #requireLatest(backups: readonly Backup[], plot: Plot, latest: number): Promise<void> {
    const what = "a restore without a moment";
    const state = await this.#identify("latest", plot, what, restore(backups, plot, Infinity));
    if (state < latest)
      this.#find("latest", plot, `${what} has write ${state}, but a backup has write ${latest}`);
    this.#world.counter.count("latest states");
  }

  /** `server --restore` reads its cluster's location. A plot that never moved is in all of it. */
  async #requireClusterLatest(plot: Plot): Promise<void> {
    const { home } = plot;
    if (home === undefined) return;
    const all = await readIntact([this.#locations.of(home)]);
    const backups = all.filter(({ manifest }) => manifest.path === "/" && manifest.region === home);
    const latest = await this.#latestState(backups, plot);
    // A later backup of another region may lack the plot. The server then says so, and stops.
    const isLacking = all.some(
      ({ manifest }) => manifest.region !== home && lackingFromMs(manifest, plot) < Infinity,
    );
    if (latest < 0 || isLacking) return;
    const what = `a restore of ${home}`;
    const state = await this.#identify("latest", plot, what, restoreCluster(all, plot, home));
    if (state < latest)
      this.#find("latest", plot, `${what} has write ${state}, but a backup has write ${latest}`);
    this.#world.counter.count("latest states of a cluster");
  }

  #requireKept(plot: Plot, now: Holdings, keptFromMs: number): void {
    const old = this.#holdings.get(plot);
    if (old === undefined || this.#locations.all.some((it) => it.wipedMs >= old.atMs)) return;
    if (now.state < old.state)
      this.#find(
        "prune",
        plot,
        `a backup had write ${old.state}, and now the last is ${now.state}`,
      );
    for (const { fromMs, untilMs } of old.intervals) {
      const firstMs = Math.max(fromMs, keptFromMs);
      const isKept = now.intervals.some((it) => it.fromMs <= firstMs && untilMs <= it.untilMs);
      if (firstMs > untilMs || isKept) continue;
      const left = now.intervals.map((it) => `${this.#time(it.fromMs)}-${this.#time(it.untilMs)}`);
      const due = `${this.#time(firstMs)}-${this.#time(untilMs)}`;
      this.#find("prune", plot, `${due} was restorable, and now only ${left.join(", ")} is`);
    }
  }

  /** Finds which state a restore yields. It must have every write before the moment it prints. */
  async #identify(kind: string, plot: Plot, what: string, restoring: Promise<Restored>) {
    const { values, atMs = 0 } = await restoring.catch((error: unknown) =>
      this.#find(kind, plot, `${what} is refused: ${String(error)}`),
    );
    const state = plot.identify(values);
    if (state === undefined)
      this.#find(kind, plot, `${what} has no state of its history: ${[...values.keys()].join()}`);
    const [least] = plot.statesAt(atMs);
    if (state < least)
      this.#find(kind, plot, `${what} prints ${this.#time(atMs)}, but lacks write ${least}`);
    return state;
  }

  /** The latest state with which any complete backup ends, by its files alone; or -1. */
  async #latestState(backups: readonly Backup[], plot: Plot): Promise<number> {
    let latest = -1;
    for (const backup of backups)
      if (backup.manifest.isWhole)
        latest = Math.max(latest, await this.#lastStates.of(backup, plot));
    return latest;
  }

  /** Wrong claims are likeliest at their ends, and show only next to a write. */
  #drawMoments(plot: Plot, claims: readonly Interval[]): ReadonlySet<number> {
    const draw = this.#draw;
    if (claims.length === 0) return new Set();
    const { fromMs, untilMs } = draw(claims);
    const inner = plot.turningPoints.filter((atMs) => fromMs < atMs && atMs < untilMs);
    return new Set([draw([fromMs, untilMs]), draw(inner) ?? fromMs]);
  }

  #time(atMs: number): string {
    return this.#world.timeText(atMs);
  }

  #find(kind: string, plot: Plot, text: string): never {
    this.#suspect = plot;
    const now = this.#time(this.#world.nowMs());
    throw new Findings([{ kind, text: `${now} ${plot.root}: ${text}` }]);
  }
}

function intervalAt<Claim extends Interval>(claims: readonly Claim[], atMs: number) {
  return claims.find(({ fromMs, untilMs }) => fromMs <= atMs && atMs <= untilMs);
}
