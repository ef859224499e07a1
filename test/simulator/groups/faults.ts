import { type Stage, writerRegions } from "../writers/stage.ts";
import type { Draw } from "./shape.ts";

/** What fails while the zones change. */
export const faults = [
  "nothing",
  "leader",
  "power cut",
  "region",
  "link",
  "late table",
  "global tier",
  "slow link",
] as const;

/** One of `faults`. */
export type Fault = (typeof faults)[number];

/** Starts a fault at one of the `targets`, and returns what it has hit. See `endFaults`. */
export function strike(stage: Stage, fault: Fault, targets: readonly string[], draw: Draw): string {
  const cluster = draw(targets);
  const group = stage.group(cluster);
  const other = fault === "late table" ? "global" : draw(targets.filter((it) => it !== cluster));
  switch (fault) {
    case "nothing":
      return "";
    case "leader":
    case "power cut":
      for (const { place, replica } of group.members) {
        if (fault === "power cut" || replica.isLeader) group.crash(place.node, draw([0, 0.2]));
      }
      return cluster;
    case "region": {
      const region = draw(writerRegions);
      stage.cut(region, true);
      return region;
    }
    case "global tier":
      stage.scene.isolate(...stage.group("global").names);
      return "global";
    case "link":
    case "late table":
    case "slow link": {
      const change = fault === "slow link" ? { delayMs: 400 } : { cut: true };
      stage.scene.link(group.names, stage.group(other).names, change);
      return `${cluster} and ${other}`;
    }
  }
}

/** Restores all links and restarts all members. */
export async function endFaults(stage: Stage): Promise<void> {
  const nodes = stage.scene.topology.map(({ node }) => node);
  stage.scene.link(nodes, nodes, { delayMs: 1 });
  await stage.mend();
}
