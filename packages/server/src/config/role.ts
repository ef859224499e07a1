/** A node's role in the platform. */
export type Role = "global-voter" | "witness" | "regional-voter" | "regional-observer" | "edge";

/** The kind of cluster that a node serves. Every group is of the global tier's kind. */
export type TierName = "global" | "regional" | "edge";

/** All roles, for schemas and messages. */
export const roles: readonly Role[] = [
  "global-voter",
  "witness",
  "regional-voter",
  "regional-observer",
  "edge",
];

/** The tier that a role belongs to. */
export function tierOf(role: Role): TierName {
  switch (role) {
    case "global-voter":
    case "witness":
      return "global";
    case "regional-voter":
    case "regional-observer":
      return "regional";
    case "edge":
      return "edge";
  }
}

/** The name of a node's cluster: its group, which defaults to `global`, or its region. */
export function clusterOf(node: {
  readonly role: Role;
  readonly region: string;
  readonly memberOf?: string | undefined;
}): string {
  return tierOf(node.role) === "global" ? (node.memberOf ?? "global") : node.region;
}
