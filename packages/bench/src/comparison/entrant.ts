import type { Row } from "../row.ts";
import type { PeerName, Starter } from "../system.ts";

/** A system under test: a peer, the floor, or Meridian through its SDK or a front door. */
export interface Entrant {
  /**
   * The system's name, or `zookeeper-door` or `etcd-door`. A single server adds `-solo`, and a
   * cluster that first gets a minute of load adds `-sustained`.
   */
  readonly name: string;
  readonly starter: Starter;
  readonly door?: PeerName;
  readonly isSolo: boolean;
  /** Whether its cluster gets a minute of load before its first turn. */
  readonly isSustained: boolean;
}

/** Turn order. Entrants that are compared are adjacent, so that their turns run back to back. */
const order = [
  { name: "zookeeper-door", system: "meridian", door: "zookeeper" },
  { name: "zookeeper", system: "zookeeper" },
  { name: "meridian", system: "meridian" },
  { name: "etcd", system: "etcd" },
  { name: "etcd-door", system: "meridian", door: "etcd" },
  { name: "floor", system: "floor" },
] as const;

/** Returns the entrants of the given systems, in turn order. */
export function entrantsOf(starters: readonly Starter[]): readonly Entrant[] {
  return order.flatMap(({ system, ...entrant }) => {
    const starter = starters.find(({ name }) => name === system);
    if (starter === undefined) return [];
    return [
      { ...entrant, starter, isSolo: false },
      { ...entrant, name: `${entrant.name}-solo`, starter, isSolo: true },
    ].flatMap((each) => [
      { ...each, isSustained: false },
      { ...each, name: `${each.name}-sustained`, isSustained: true },
    ]);
  });
}

/** Whether an entrant takes part in a row. */
export function enters({ starter, door, isSolo, isSustained }: Entrant, row: Row): boolean {
  if (!row.systems.includes(starter.name) || isSolo !== (row.isSolo ?? false)) return false;
  if (isSustained !== (row.state === "sustained")) return false;
  return starter.name !== "meridian" || door === row.door;
}
