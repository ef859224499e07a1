import type { NodeStatus } from "../node-families.ts";
import type { EventJournal } from "./event-journal.ts";

/** An entry of the zone table. */
interface NamedZone {
  readonly prefix: string;
}

/** A periodic sample of a node's state. */
export interface Observation {
  readonly status: NodeStatus;
  /** The role of each member, by name. Empty on an edge. */
  readonly members: ReadonlyMap<string, string>;
  readonly zones: { readonly version: number; readonly zones: readonly NamedZone[] };
}

const partitions: ReadonlyMap<string, string> = new Map([
  ["ISOLATED", "is cut off from the global tier: strict writes are unavailable in that region"],
  ["SUSPECT", "has no contact with the global tier"],
  ["HEALING", "has reconnected and is catching up"],
]);

/**
 * Looks in a row at which a cluster must be unheard before it is blamed. A node that has hung finds
 * all of its streams broken when it wakes up.
 */
const unheardLooksMin = 4;

/** Records events for partitions, unreachable members, and membership and zone table changes. */
export class StateWatch {
  readonly #journal: EventJournal;
  readonly #regionOf: (node: string) => string;
  #before: Observation | undefined;
  /** Clusters reached at least once. Others may still be starting, which is not a partition. */
  readonly #heard = new Set<string>();
  /** The number of looks in a row at which each cluster was unheard. */
  #unheard: ReadonlyMap<string, number> = new Map();

  constructor(journal: EventJournal, regionOf: (node: string) => string) {
    this.#journal = journal;
    this.#regionOf = regionOf;
  }

  look(now: Observation): void {
    const before = this.#before;
    this.#before = now;
    this.#notePartition(now.status);
    this.#noteMembersDown(now.status);
    this.#noteMirrors(now.status);
    this.#noteAbsent(now.status);
    this.#noteAlarms(now.status);
    if (before === undefined) return;
    this.#noteMembership(before, now);
    this.#noteZones(before, now);
  }

  /** Ends the open events under `prefix` whose condition no longer holds. */
  #endExcept(prefix: string, lasting: ReadonlySet<string>): void {
    for (const key of this.#journal.open(prefix)) if (!lasting.has(key)) this.#journal.end(key);
  }

  #notePartition({ partitionState = "", region = "" }: NodeStatus): void {
    const key = `partition/${region}/`;
    const sentence = partitions.get(partitionState);
    if (sentence === undefined) return this.#journal.end(key);
    // A single event lasts from the start of isolation until the region has caught up.
    if (
      partitionState !== "ISOLATED" ||
      !this.#heard.has("global") ||
      this.#journal.open(key).length > 0
    )
      return;
    const text = `${region} ${sentence}`;
    this.#journal.begin({ key, kind: "partition", level: "bad", region, text });
  }

  /** On the leader, records which members are unreachable. */
  #noteMembersDown({ members = [], state, cluster = "", node }: NodeStatus): void {
    const down = state === "leader" ? members.filter(({ active }) => active !== true) : [];
    const keys = new Set(down.map((member) => `node/${member.node ?? ""}/`));
    this.#endExcept("node/", keys);
    for (const { node: name = "" } of down) {
      const text = `${name} is not responding to its leader`;
      const cause = `${node ?? ""}, the leader of ${cluster}, has lost contact with it`;
      const key = `node/${name}/`;
      const region = this.#regionOf(name);
      this.#journal.begin({ key, kind: "node", level: "warning", text, cause, region });
    }
  }

  /** Records unreachable clusters, unless this region is itself partitioned. */
  #noteMirrors({ mirrors = [], partitionState, region = "", state }: NodeStatus): void {
    const isFit = state === "leader" && partitionState === "CONNECTED";
    for (const { origin = "", connected } of mirrors) {
      if (connected === true && partitionState === "CONNECTED") this.#heard.add(origin);
    }
    const lost = !isFit
      ? []
      : mirrors.filter(({ origin = "", connected }) => {
          return connected !== true && this.#heard.has(origin);
        });
    const keys = new Set(lost.map(({ origin }) => `unheard/${origin ?? ""}/`));
    this.#endExcept("unheard/", keys);
    this.#unheard = new Map(
      lost.map(({ origin = "" }) => [origin, 1 + (this.#unheard.get(origin) ?? 0)]),
    );
    for (const [origin, looks] of this.#unheard) {
      if (looks < unheardLooksMin) continue;
      const text = `${origin} is unreachable from other regions`;
      const cause = `${region} is not receiving changes from ${origin}`;
      const key = `unheard/${origin}/`;
      this.#journal.begin({ key, kind: "partition", level: "bad", text, cause, region: origin });
    }
  }

  /** Records the regions that other regions no longer wait for. See `away` in the status. */
  #noteAbsent({ away = [] }: NodeStatus): void {
    const keys = new Set(away.map((region) => `away/${region}/`));
    this.#endExcept("away/", keys);
    for (const region of away) {
      const text = `${region} was marked absent and will resync the eventual zones when it returns`;
      const cause = `the other regions have had no contact with ${region} for too long`;
      const key = `away/${region}/`;
      this.#journal.begin({ key, kind: "partition", level: "warning", text, cause, region });
    }
  }

  /** Records this node's disk and memory alarms for as long as they last. */
  #noteAlarms({ alarms = [], node = "", region = "" }: NodeStatus): void {
    const keyOf = (kind: string = ""): string => `health/${node}/${kind}/`;
    const keys = new Set(alarms.map(({ kind }) => keyOf(kind)));
    this.#endExcept("health/", keys);
    for (const { kind = "", text = "" } of alarms) {
      const level = kind.endsWith("-low") ? "warning" : "bad";
      this.#journal.begin({ key: keyOf(kind), kind: "alarm", level, text, region });
    }
  }

  #noteMembership({ members: old }: Observation, { members, status }: Observation): void {
    // Learning the initial membership at startup is not a change.
    if (old.size === 0) return;
    const changed = [...members].filter(([node, role]) => old.get(node) !== role);
    const gone = [...old.keys()].filter((node) => !members.has(node));
    const { cluster = "" } = status;
    const told = [
      ...changed.map(([node, as]) => [node, `${node} is a ${as} of ${cluster} now`] as const),
      ...gone.map((node) => [node, `${node} was removed from ${cluster}`] as const),
    ];
    for (const [node, text] of told) {
      this.#journal.add({ key: `membership/${text}`, kind: "membership", text, cause: "" });
      this.#journal.end(`node/${node}/`);
    }
  }

  #noteZones({ zones: old }: Observation, { zones }: Observation): void {
    if (old.version === zones.version || old.zones.length === 0) return;
    const known = new Set(old.zones.map((zone) => JSON.stringify(zone)));
    const now = new Set(zones.zones.map((zone) => JSON.stringify(zone)));
    const fresh = zones.zones.filter((zone) => !known.has(JSON.stringify(zone)));
    const gone = old.zones.filter((zone) => !now.has(JSON.stringify(zone)));
    const prefixes = new Set([...fresh, ...gone].map(({ prefix }) => prefix));
    const text = `the zone table changed at ${[...prefixes].join(", ")}`;
    this.#journal.add({ key: `zones/${zones.version}`, kind: "zones", text });
  }
}
