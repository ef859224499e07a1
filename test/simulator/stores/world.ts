import type { GroupMemberOptions } from "@meridian/replica";
import { type Group, type GroupPlan, randomOf, Scene } from "@meridian/replica/harness";
import { isInTransition, storesPath, switchMark, type Tree } from "@meridian/tree";
import { quotasPath, zonesPath } from "@meridian/zones";
import type { Draw } from "../groups/shape.ts";
import { Counter } from "../platform/counter.ts";
import { between } from "../platform/shape.ts";
import type { Trace } from "../scenario.ts";
import { StoreNode } from "./store-node.ts";

/** What may fail during a round. */
export const faults = ["crash", "power cut", "isolation", "cut link", "slow link"] as const;

/** The platform of a seed: a global tier and two regions, of which at most one has three nodes. */
export class World {
  readonly scene: Scene;
  readonly counter = new Counter();
  readonly draw: Draw;
  /** Called whenever a node has applied a step of a command. Races are likeliest then. */
  onStep: (node: StoreNode) => void = () => undefined;
  readonly #trace: Trace;
  readonly #plans: readonly GroupPlan[];
  readonly #groups = new Map<string, Group>();
  readonly #distanceMs: number;
  readonly #errors: unknown[] = [];

  constructor(seed: number, trace: Trace) {
    const chance = randomOf(seed ^ 0x5707e5);
    this.draw = (options) => options[between(chance, 0, options.length)]!;
    const large = this.draw(["", "", "", "global", "east"]);
    const groups = [{ name: "primary", region: "centre", voters: large === "global" ? 3 : 1 }];
    this.#plans = [
      { cluster: "global", voters: 0, groups },
      ...["east", "west"].map((cluster) => ({ cluster, voters: large === cluster ? 3 : 1 })),
    ];
    this.#trace = trace;
    this.#distanceMs = this.draw([1, 10, 40]);
    this.scene = new Scene(seed, this.#plans);
    trace.setup(JSON.stringify({ large, distanceMs: this.#distanceMs }));
  }

  get clusters(): readonly string[] {
    return [...this.#groups.keys()];
  }

  /** The running nodes. */
  get nodes(): readonly StoreNode[] {
    return this.clusters.flatMap((cluster) => this.nodesOf(cluster));
  }

  /** Whether no command has work left, and all nodes have the same tables. */
  get isAtRest(): boolean {
    const { nodes } = this;
    const isBusy = ({ calls, member: { tree } }: StoreNode): boolean =>
      calls > 0 || tree.holding.zones.isMoving || tree.stores.records.some(isInTransition);
    return !nodes.some(isBusy) && new Set(nodes.map((it) => tablesOf(it.member.tree))).size === 1;
  }

  nodesOf(cluster: string): readonly StoreNode[] {
    const group = this.#groups.get(cluster);
    return group?.members.map(({ place }) => group.life(place.node).part as StoreNode) ?? [];
  }

  /** Records an event. Every failure report shows those that are `isMajor`. */
  tell(text: string, isMajor = false): void {
    this.#trace[isMajor ? "setup" : "event"](`${this.scene.clock.nowMs().toFixed(0)} ${text}`);
  }

  /** Fails the run. */
  readonly fail = (error: unknown): void => void this.#errors.push(error);

  readonly pause = (forMs: number): Promise<void> =>
    new Promise((done) => void this.scene.clock.after(forMs, done));

  /** Advances time until some work is done. @throws the first failure of the run. */
  async done<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    work.then(() => (isDone = true), this.fail);
    await this.scene.until("a round ends", () => isDone || this.#errors.length > 0, 600_000);
    if (this.#errors.length > 0) throw this.#errors[0];
    return await work;
  }

  /** Waits for a check to pass. @throws its last error after `maxMs`. */
  async eventually(maxMs: number, check: () => unknown): Promise<void> {
    const { clock } = this.scene;
    for (const untilMs = clock.nowMs() + maxMs; ; await this.pause(200)) {
      try {
        await check();
        return;
      } catch (error) {
        if (clock.nowMs() > untilMs) throw error;
      }
    }
  }

  async start(): Promise<void> {
    const hooks = { fatal: (_: string, error: Error) => this.fail(error) };
    // Restarts load a snapshot, which may have half of a restore.
    const options = { make: this.#make, hooks, limits: { snapshotEntries: 40, keptEntries: 20 } };
    for (const plan of this.#plans)
      this.#groups.set(plan.cluster, await this.scene.group(plan, options));
    await this.mend();
  }

  /** Starts a fault at a cluster. */
  strike(cluster: string, fault = this.draw(faults)): void {
    const group = this.#groups.get(cluster)!;
    const other = this.draw([...this.#groups.values()].filter((it) => it !== group));
    const isLink = fault.endsWith("link");
    this.counter.count(`fault: ${fault}`);
    this.tell(`fault: ${fault} of ${cluster}${isLink ? ` to ${other.plan.cluster}` : ""}`, true);
    const change = fault === "cut link" ? { cut: true } : { delayMs: 400 };
    if (isLink) return this.scene.link(group.names, other.names, change);
    if (fault === "isolation") return this.scene.isolate(...group.names);
    for (const { place, replica } of group.members)
      if (fault === "power cut" || replica.isLeader) group.crash(place.node, this.draw([0, 0.2]));
  }

  /** Ends all faults. */
  async mend(): Promise<void> {
    const groups = [...this.#groups.values()];
    this.scene.heal();
    for (const group of groups) {
      const far = groups.flatMap((it) => (it === group ? [] : it.names));
      this.scene.link(group.names, far, { delayMs: this.#distanceMs });
      for (const name of group.names) if (!group.runs(name)) await group.boot(name);
    }
    for (const group of groups) await group.led();
  }

  /** Switches off the regions that the platform has removed. */
  retire(): void {
    const { tree } = this.nodes[0]!.member;
    for (const [cluster, group] of this.#groups) {
      if (!tree.isRemoved(cluster)) continue;
      for (const { place } of group.members) group.crash(place.node);
      this.#groups.delete(cluster);
      this.counter.count("regions removed");
    }
  }

  readonly #make = (options: GroupMemberOptions): StoreNode => {
    const { node: name } = options.place;
    const note = (facts: object, text: string) =>
      this.tell(`${name}: ${text} ${JSON.stringify(facts)}`);
    const log = { ...options.log, info: note, warn: note, error: note };
    const node = new StoreNode(this.scene, { ...options, log });
    let last = "";
    const onTurnEnd = (): void => {
      const step = stepOf(node.member.tree);
      if (step === last) return;
      this.tell(`${name} has ${(last = step)}`);
      options.clock.defer(() => this.onStep(node));
    };
    node.member.replica.listen({ onTurnEnd });
    return node;
  };
}

function tablesOf(tree: Tree): string {
  return [storesPath, zonesPath, quotasPath].map((path) => tree.stat(path)?.version).join("/");
}

/** Text that changes with every step of a command. */
function stepOf(tree: Tree): string {
  const states = tree.stores.records.map(({ name, state, root }) => {
    const mark = tree.stat(`${root}/${switchMark}`);
    return `${name} ${state} in ${tree.ownership(root).cluster}${mark ? ` (${mark.version})` : ""}`;
  });
  return [`tables ${tablesOf(tree)}`, ...states].join(", ");
}
