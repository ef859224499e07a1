import type { Role } from "@meridian/server/topology";

import type { FleetDocument, GroupPlan } from "./fleet-schema.ts";

/** The properties that determine a node's settings. */
export interface Seat {
  /** The node's name: `SET-NUMBER`, numbered from 1. */
  readonly name: string;
  /**
   * The node's set, which has one role in one region: `eu-west`, `eu-west-edge`, `us-east-global`.
   */
  readonly set: string;
  readonly region: string;
  readonly role: Role;
  readonly group?: string | undefined;
  /** The node's group, unless that is the global tier. */
  readonly memberOf?: string | undefined;
}

/** A node of a fleet. */
export interface FleetNode extends Seat {
  readonly address: string;
  /** host:port for callers in specific regions, by region. */
  readonly addressFrom?: Readonly<Record<string, string>> | undefined;
  /** host:port where the node serves metrics; disabled if undefined. */
  readonly metrics?: string | undefined;
}

/** A fleet file and the nodes derived from it. */
export interface Fleet {
  readonly file: string;
  readonly text: string;
  readonly document: FleetDocument;
  readonly nodes: readonly FleetNode[];
}

/** Returns the nodes that a fleet file defines: the global tier first, then groups and regions. */
export function seatsOf({ global, groups = {}, regions }: FleetDocument): readonly Seat[] {
  const numbers = new Map<string, number>();
  const add = (set: string, region: string, role: Role, group?: string): Seat => {
    const number = (numbers.get(set) ?? 0) + 1;
    numbers.set(set, number);
    return { name: `${set}-${number}`, set, region, role, group };
  };
  const many = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make);
  const membersOf = (plan: GroupPlan | undefined, voter: string, witness: string): Seat[] => [
    ...(["primary", "secondary", "tertiary"] as const).flatMap((group) => {
      const { region = "", voters = 0 } = plan?.[group] ?? {};
      return many(voters, () => add(`${region}-${voter}`, region, "global-voter", group));
    }),
    ...(plan?.witnesses ?? []).map((it) => add(`${it}-${witness}`, it, "witness", "witness")),
  ];
  const strict = [
    ...membersOf(global, "global", "witness"),
    ...Object.entries(groups).flatMap(([memberOf, plan]) =>
      membersOf(plan, memberOf, `${memberOf}-witness`).map((seat) => ({ ...seat, memberOf })),
    ),
  ];
  const regional = Object.entries(regions).flatMap(([region, plan]) => [
    ...many(plan.voters, () => add(region, region, "regional-voter")),
    ...many(plan.observers, () => add(`${region}-observer`, region, "regional-observer")),
    ...many(plan.edges, () => add(`${region}-edge`, region, "edge")),
  ]);
  return [...strict, ...regional];
}
