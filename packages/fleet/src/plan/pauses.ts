import { shell } from "@meridian/zones";

/** Why a group takes no writes. `group` is undefined for the global tier. */
export type GroupPause =
  | { readonly kind: "election"; readonly ms: number }
  | { readonly kind: "leadership-held"; readonly group: string | undefined }
  /** The voters in `region` can be promoted. */
  | { readonly kind: "no-quorum"; readonly group: string | undefined; readonly region: string }
  | { readonly kind: "no-site" };

/** Why a zone's writes stop or slow down after the loss of a region. */
export type Pause =
  | GroupPause
  | { readonly kind: "too-few-acks" | "too-few-acks-after-move" | "no-holder" | "no-door" }
  /** Another region can take the zone over. */
  | { readonly kind: "home-lost"; readonly prefix: string }
  /** The cluster is lost, and the zone cannot move. */
  | { readonly kind: "no-mirror" | "no-table"; readonly cluster: string }
  /** Lost regions that acknowledged the zone's writes, or served its strict reads. */
  | { readonly kind: "lost-ackers" | "lost-readers"; readonly regions: readonly string[] }
  /** An etcd store has stayed at a former home, and waits for that group. */
  | {
      readonly kind: "store";
      readonly root: string;
      readonly cluster: string;
      readonly cause: GroupPause;
    };

/** What an operator can do about a pause: a command that restores writes, or else advice. */
export function repairOf(pause: Pause): { readonly command?: string; readonly advice?: string } {
  const lowerAcks = "too few regions are left to acknowledge its writes: lower its --acks";
  switch (pause.kind) {
    case "election":
      return {};
    case "leadership-held":
      return { command: shell`meridian global ${["release", ...clusterFlag(pause.group)]}` };
    case "no-quorum": {
      const flags = ["--accept-loss", "--region", pause.region, ...clusterFlag(pause.group)];
      return { command: shell`meridian global force-promote ${flags}` };
    }
    case "home-lost":
      return { command: shell`meridian zone move ${pause.prefix} --lost --yes` };
    case "no-site":
      return restoring("no site with data is left", "one");
    case "no-holder":
      return restoring("no region that may hold it is left", "one");
    case "no-mirror":
      return restoring("no other region has a mirror", pause.cluster);
    case "no-table": {
      const owner = pause.cluster === "global" ? "the global tier" : pause.cluster;
      return restoring("no zone can move without the zone table", owner);
    }
    case "too-few-acks":
      return { advice: lowerAcks };
    case "too-few-acks-after-move":
      return { advice: `after the move, ${lowerAcks}` };
    case "lost-ackers": {
      const lost = pause.regions.join(", ");
      return { advice: `the move is refused without ${lost}, unless the zone has --acks async` };
    }
    case "lost-readers": {
      const lost = pause.regions.join(", ");
      return { advice: `every write takes over 2 s until --replicate leaves out ${lost}` };
    }
    case "store": {
      const stays = `the etcd store ${pause.root} stays in ${pause.cluster}`;
      return { ...repairOf(pause.cause), advice: `${stays}, and stops until that has a leader` };
    }
    case "no-door": {
      const remedy = "allow its port in `doors.ports` of another region";
      return { advice: `the store has no door left: ${remedy}` };
    }
  }
}

function clusterFlag(group: string | undefined): readonly string[] {
  return group === undefined ? [] : ["--cluster", group];
}

function restoring(cause: string, cluster: string): { readonly advice: string } {
  return { advice: `${cause}: bring ${cluster} back, or restore a backup` };
}
