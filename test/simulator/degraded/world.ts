import type { GroupMemberOptions } from "@meridian/replica";
import type { Part } from "@meridian/replica/harness";
import type { Change } from "@meridian/tree";
import { Verdict } from "../calls/verdict.ts";
import { ClientProcess } from "../platform/client-process.ts";
import { dataText } from "../platform/cluster-history.ts";
import { Counter } from "../platform/counter.ts";
import { between, type Chance, regions, type Shape, wayBetween } from "../platform/shape.ts";
import { Tiers } from "../platform/tiers.ts";
import type { Trace } from "../scenario.ts";

/** The regions. Each has a cluster and an application, and the first also has the global tier. */
export const worldRegions: readonly string[] = regions.slice(0, 3);

/** The longest session timeout of an application. */
export const sessionMsMax = 5_000;

/** A change that a cluster has made to a znode, as opposed to one that it has copied. */
export interface Made {
  readonly cluster: string;
  readonly kind: Change["kind"];
  readonly text: string;
}

/** A small platform with its applications, and the record of a run. */
export class World {
  readonly tiers: Tiers;
  readonly counter: Counter = new Counter();
  readonly verdict: Verdict<string> = new Verdict();
  readonly processes: ClientProcess[] = [];
  readonly #trace: Trace;
  readonly #made = new Map<string, Made[]>();

  constructor(seed: number, chance: Chance, hasEdges: boolean, trace: Trace) {
    this.#trace = trace;
    const shape = drawShape(chance, hasEdges);
    trace.setup(JSON.stringify({ edges: shape.edges, delaysMs: [...shape.delaysMs] }));
    this.tiers = new Tiers(seed, shape, (options, part) => this.#record(options, part));
  }

  get nowMs(): number {
    return this.tiers.scene.clock.nowMs();
  }

  /** Connects a client in a process of its own. */
  async connect(name: string, region: string, sessionTimeoutMs: number): Promise<ClientProcess> {
    const { tiers } = this;
    tiers.join(name, region);
    const process = new ClientProcess(tiers.scene, name, region, { ended: () => undefined });
    process.asksForMembers = true;
    await process.connect(tiers.group(region).names, sessionTimeoutMs);
    return process;
  }

  /** The changes to a znode, oldest first. */
  historyOf(path: string): readonly Made[] {
    return this.#made.get(path) ?? [];
  }

  /** The paths that have ever been written below a path. */
  pathsBelow(path: string): readonly string[] {
    return [...this.#made.keys()].filter((each) => each.startsWith(`${path}/`));
  }

  /** Records a broken rule. The run goes on, so that one breach does not hide another. */
  report(breach: string, text: string): void {
    this.tell(`BREACH ${breach}: ${text}`);
    this.verdict.add(breach, `at ${this.nowMs.toFixed(0)}, ${text}`);
  }

  tell(text: string): void {
    this.#trace.event(`${this.nowMs.toFixed(0)} ${text}`);
  }

  /** Each cluster has one member, which never restarts, so each entry is recorded once. */
  #record({ place: { cluster } }: GroupMemberOptions, { member }: Part): void {
    member.replica.listen({
      onApplied: (_, { transactions }) => {
        const own = transactions.filter(({ origin }) => origin === cluster);
        for (const { path, kind, data, stamp } of own.flatMap(({ changes }) => changes)) {
          if (stamp !== undefined && stamp.region !== cluster) continue;
          this.#made.set(path, [...this.historyOf(path), { cluster, kind, text: dataText(data) }]);
        }
      },
    });
  }
}

function drawShape(chance: Chance, hasEdges: boolean): Shape {
  const delaysMs = new Map<string, number>();
  for (const a of worldRegions) {
    for (const b of worldRegions) if (a < b) delaysMs.set(wayBetween(a, b), between(chance, 5, 50));
  }
  const primary = { name: "primary", region: regions[0], voters: 1 };
  return {
    global: { cluster: "global", voters: 0, groups: [primary] },
    regional: worldRegions.map((cluster) => ({ cluster, voters: 1 })),
    edges: hasEdges ? worldRegions : [],
    clients: worldRegions,
    snapshotEntries: 100_000,
    keptEntries: 100,
    delaysMs,
    hasCallsBetweenClusters: true,
  };
}
