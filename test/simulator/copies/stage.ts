import { EdgeObserver } from "@meridian/edge";
import { RegionalMember } from "@meridian/region";
import { type GroupMemberOptions, memberLimits } from "@meridian/replica";
import {
  codeOf,
  type Group,
  NodeClock,
  type Part,
  type Pending,
  Scene,
  SessionClient,
} from "@meridian/replica/harness";
import { silentLog } from "@meridian/serving";
import { must } from "../platform/failure.ts";
import { type Chance, oneOf } from "../platform/shape.ts";

/** One zone of each kind that the region `far` copies. */
export const zones = ["/global", "/regions/home", "/shared"] as const;

/** The two nodes of a zone that every multi sets to the same count. The bulk lies between them. */
export function pairIn(zone: string): readonly [string, string] {
  return [`${zone}/a`, `${zone}/z`];
}

/** Number of large nodes that each zone gains while `far` is cut off. */
export const bulkCount = 30;
const bulkBytes = 20_000;
/** A zone's bulk takes four seconds at this rate. */
const bytesPerSecond = 150_000;

/** What a seed draws. */
export interface Setting {
  readonly homeVoters: number;
  /** Undefined for the default, under which all differences are held back. */
  readonly copyHeldBytesMax: number | undefined;
  readonly crashes: number;
  /** Whether the edge's links are as bad as the region's. */
  readonly isEdgeFar: boolean;
}

/** Draws a setting. */
export function drawSetting(chance: Chance): Setting {
  return {
    homeVoters: oneOf(chance, [1, 3]),
    copyHeldBytesMax: chance() < 0.5 ? undefined : 100_000,
    crashes: oneOf(chance, [0, 1, 2]),
    isEdgeFar: chance() < 0.4,
  };
}

/** The global tier and the region `home`, which write; and the region `far` with its edge. */
export class Stage {
  readonly scene: Scene;
  readonly setting: Setting;
  /** The clusters from which `far` has taken an ordinary transaction. */
  readonly followed: Set<string> = new Set();
  /** The count that the latest multis write. */
  count = 0;
  readonly #plans;
  readonly #groups = new Map<string, Group>();
  readonly #writers = new Map<string, SessionClient>();
  readonly #digests = new Map<number, string>();
  #edge: EdgeObserver | undefined;
  #isWriting = true;

  constructor(seed: number, setting: Setting) {
    this.setting = setting;
    this.#plans = [
      { cluster: "global", voters: 1 },
      { cluster: "home", voters: setting.homeVoters },
      { cluster: "far", voters: 3 },
    ];
    this.scene = new Scene(seed, this.#plans);
  }

  /** The region that copies. */
  get region(): Group {
    return this.#group("far");
  }

  get edge(): EdgeObserver | undefined {
    return this.#edge;
  }

  /** Whether a member of `far` has part of a copy. */
  get isCopying(): boolean {
    return this.region.members.some(({ tree }) => tree.copies.all.size > 0);
  }

  /** Starts everything, and creates the pairs. */
  async start(): Promise<void> {
    const { scene } = this;
    const limits = { snapshotEntries: 20, keptEntries: 10 };
    const short = { limits, tree: { historyTransactionsMax: 8 }, pageBytesMax: 0 };
    const make = (options: GroupMemberOptions): Part => this.#make(options);
    for (const plan of this.#plans) {
      const options = plan.cluster === "global" ? short : { ...short, make };
      this.#groups.set(plan.cluster, await scene.group(plan, options));
    }
    for (const [place, zone] of zones.entries()) {
      const leader = await this.#sourceOf(zone).led();
      const writer = new SessionClient(scene, `writer ${zone}`, place + 1, 60_000);
      await writer.open(leader.place.node);
      this.#writers.set(zone, writer);
      await this.#done(pairIn(zone).map((path) => writer.create(path, "0")));
    }
    this.#startEdge();
  }

  /** Sets the pair of each zone to the next count, in one multi. */
  write(): void {
    if (!this.#isWriting) return;
    this.count += 1;
    const data = Buffer.from(String(this.count));
    for (const [zone, writer] of this.#writers) {
      const operations = pairIn(zone).map((path) => ({ set: { path, data, version: -1 } }));
      writer.write({ multi: { operations } });
    }
  }

  stopWriting(): void {
    this.#isWriting = false;
  }

  /** Adds the bulk, which does not compress and is more than the histories hold. */
  async rewrite(): Promise<void> {
    this.write();
    for (const [zone, writer] of this.#writers) {
      const writes = Array.from({ length: bulkCount }, (_, at) => {
        const data = Uint8Array.from({ length: bulkBytes }, () => this.scene.random() * 256);
        return writer.write({ create: { path: `${zone}/m${at}`, data } });
      });
      await this.#done(writes);
    }
  }

  /** Cuts or restores the links to `far`. */
  cut(cut: boolean): void {
    this.scene.link(this.region.names, this.#remote, { cut });
  }

  /** Limits the bandwidth of the links to `far`. */
  narrow(): void {
    this.scene.link(this.region.names, this.#remote, { bytesPerSecond });
  }

  /** Whether all members of `far` have exactly the source's nodes of a zone. */
  readonly isLevel = (zone: string): boolean => {
    const trees = [...this.#sourceOf(zone).members, ...this.region.members].map(({ tree }) => tree);
    const digests = trees.map((tree) => {
      return zone === "/shared" ? tree.eventualDigest(zone) : tree.zoneDigest(zone).digest;
    });
    return new Set(digests).size === 1;
  };

  get #remote(): readonly string[] {
    const sources = [...this.#group("global").names, ...this.#group("home").names];
    return this.setting.isEdgeFar ? [...sources, "edge"] : sources;
  }

  async #done(writes: readonly Pending[]): Promise<void> {
    await this.scene.answered(...writes);
    for (const write of writes) must(codeOf(write) === "", () => `a write got ${codeOf(write)}`);
  }

  #sourceOf(zone: string): Group {
    return this.#group(zone === "/global" ? "global" : "home");
  }

  #group(cluster: string): Group {
    const group = this.#groups.get(cluster);
    if (group === undefined) throw new Error(`there is no cluster ${cluster}`);
    return group;
  }

  #make(options: GroupMemberOptions): Part {
    const { node, cluster } = options.place;
    const { copyHeldBytesMax } = this.setting;
    const follow = this.scene.follow(node);
    const region = new RegionalMember({ ...options, follow, copyHeldBytesMax });
    const { member } = region;
    member.replica.listen({
      onApplied: (index, { transactions }) => {
        if (cluster !== "far") return;
        for (const { origin, index: at, changes } of transactions) {
          if (origin !== cluster && at > 0 && changes.length > 0) this.followed.add(origin);
        }
        const [digest, known] = [member.tree.digest(), this.#digests.get(index)];
        must((known ?? digest) === digest, () => `${node} differs from its region at ${index}`);
        this.#digests.set(index, digest);
      },
    });
    return { member, services: () => region.services(), stop: () => region.stop() };
  }

  #startEdge(): void {
    const { scene } = this;
    scene.join("edge");
    this.#edge = new EdgeObserver({
      node: "edge",
      region: "far",
      version: "0.0.0",
      log: silentLog,
      limits: memberLimits,
      upstreams: ["far"],
      topology: scene.topology,
      follow: scene.follow("edge"),
      operate: scene.operate("edge"),
      clock: new NodeClock(scene.clock, 777_777),
      random: scene.random,
      memoryBytes: () => 0,
    });
    scene.network.serve("edge", this.#edge.services());
  }
}
