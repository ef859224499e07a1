import type { ClientProcess } from "../platform/client-process.ts";
import type { Deed } from "../platform/faults.ts";
import { between, type Chance, oneOf } from "../platform/shape.ts";
import type { Trial } from "./trial.ts";
import { type World, worldRegions } from "./world.ts";

/** A region and its clients know of a partition this long after it began. */
export const knownAfterMs = 7_500;

/** Whether a caller reaches its zone's home, as far as the table's columns apply to it. */
export type Standing = "healthy" | "cut off" | "unclear";

/** The faults of a run. All times are those of the virtual clock. */
export class Faults {
  /** The region that is cut off. It never has the global tier, so no failover explains the cut. */
  readonly region: string;
  readonly #world: World;
  readonly #chance: Chance;
  #cutAtMs = Infinity;
  #joinedAtMs = Infinity;
  #lostEdge: { readonly region: string; readonly atMs: number } | undefined;
  /** When a process or a zone was first hit by a fault other than the partition. */
  readonly #disturbedAtMs = new Map<ClientProcess | Trial, number>();

  constructor(world: World, chance: Chance) {
    this.#world = world;
    this.#chance = chance;
    this.region = oneOf(chance, worldRegions.slice(1));
  }

  /**
   * Draws the deeds, in the order of their times. A plain run has a long partition, and no fault
   * that hides a cell of the table.
   */
  draw(trials: readonly Trial[], operator: ClientProcess, isPlain: boolean): readonly Deed[] {
    const chance = this.#chance;
    const atMs = this.#world.nowMs + between(chance, 2_000, 3_000);
    const isLong = isPlain || chance() < 0.7;
    const forMs = isLong ? knownAfterMs + 7_500 : between(chance, 300, knownAfterMs);
    const sometime = (): number => atMs + between(chance, -500, forMs);
    const deeds = [...this.#partition(atMs, forMs)];
    if (!isPlain && chance() < 0.7) deeds.push(...this.#lostClient(sometime()));
    if (this.#world.tiers.edgeNames.length > 0 && chance() < 0.5) {
      deeds.push(...this.#edgeCut(atMs, forMs));
    }
    for (const trial of trials.filter(({ home }) => home !== undefined)) {
      if (!isPlain && chance() < 0.7) deeds.push(this.#move(trial, operator, sometime()));
    }
    return deeds.toSorted((a, b) => a.atMs - b.atMs);
  }

  /** Whether a partition is under way, and no longer in its first second. */
  get isAmidPartition(): boolean {
    const { nowMs } = this.#world;
    return nowMs > this.#cutAtMs + 1_000 && nowMs < this.#joinedAtMs;
  }

  /** How a process stands to a zone throughout an interval. */
  standingOf(process: ClientProcess, trial: Trial, fromMs: number, toMs: number): Standing {
    const hits = [process, trial].map((each) => this.#disturbedAtMs.get(each) ?? Infinity);
    if (toMs >= Math.min(...hits)) return "unclear";
    const { home } = trial;
    const isApart = home !== process.region && [home, process.region].includes(this.region);
    if (!isApart || toMs < this.#cutAtMs) return "healthy";
    const isKnown = fromMs >= this.#cutAtMs + knownAfterMs && toMs < this.#joinedAtMs;
    return isKnown ? "cut off" : "unclear";
  }

  /** Whether the edge of a process's region was cut off at or before a time. */
  hasLostEdge({ region }: ClientProcess, atMs: number): boolean {
    return this.#lostEdge?.region === region && this.#lostEdge.atMs <= atMs;
  }

  /** Outside the partition, an edge loses all clusters, while the applications still reach it. */
  #edgeCut(atMs: number, forMs: number): readonly Deed[] {
    const { tiers, counter } = this.#world;
    const edges = tiers.edgeNames.filter((name) => tiers.regionOf(name) !== this.region);
    const edge = oneOf(this.#chance, edges);
    const members = [...tiers.groups.values()].flatMap(({ names }) => names);
    const cut = (): void => {
      tiers.scene.link([edge], members, { cut: true });
      this.#lostEdge = { region: tiers.regionOf(edge), atMs };
      counter.count("fault: cut-off edge");
    };
    const join = (): void => tiers.scene.link([edge], members, { cut: false });
    return [
      { atMs, text: `${edge} is cut off`, run: cut },
      { atMs: atMs + forMs, text: `${edge} is joined again`, run: join },
    ];
  }

  /** A cut in one direction swallows what travels that way, until the connections break. */
  #partition(atMs: number, forMs: number): readonly Deed[] {
    const { tiers, counter } = this.#world;
    const lost = oneOf(this.#chance, ["requests", "answers", "answers", "both"] as const);
    const turn = (isCut: boolean): void => {
      const inside = tiers.within(this.region);
      const others = worldRegions.filter((region) => region !== this.region);
      const outside = others.flatMap((region) => tiers.within(region));
      if (lost !== "answers") tiers.cut(inside, outside, isCut);
      if (lost !== "requests") tiers.cut(outside, inside, isCut);
      if (isCut) this.#cutAtMs = this.#world.nowMs;
      else this.#joinedAtMs = this.#world.nowMs;
      counter.count(`fault: lost ${lost}`);
    };
    return [
      { atMs, text: `${this.region} is cut off, and loses ${lost}`, run: () => turn(true) },
      { atMs: atMs + forMs, text: `${this.region} is joined again`, run: () => turn(false) },
    ];
  }

  /** An application's process is stopped, mostly for longer than its sessions last. */
  #lostClient(atMs: number): readonly Deed[] {
    const process = oneOf(this.#chance, this.#world.processes);
    const forMs = between(this.#chance, 2_000, 8_000);
    const run = (): void => {
      this.#disturbedAtMs.set(process, this.#world.nowMs);
      process.runtime.stop(forMs);
      this.#world.counter.count("fault: stopped client");
    };
    return [{ atMs, text: `${process.name} is stopped for ${forMs} ms`, run }];
  }

  /** The operator moves a regional zone. The servers end a move that the partition interrupts. */
  #move(trial: Trial, { client }: ClientProcess, atMs: number): Deed {
    const world = this.#world;
    const others = worldRegions.filter((region) => region !== trial.home);
    const to = oneOf(this.#chance, others);
    const run = (): void => {
      this.#disturbedAtMs.set(trial, world.nowMs);
      client.zones.move(trial.root, to, { deadlineMs: 15_000 }).then(
        () => {
          trial.home = to;
          world.counter.count("fault: move");
        },
        (error: unknown) => world.tell(`the move of ${trial.root} fails: ${String(error)}`),
      );
    };
    return { atMs, text: `${trial.root} moves to ${to}`, run };
  }
}
