import { writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Deployment, Ground } from "./deployment.ts";
import { groupVoters, type Site, type Voters, worldVoters } from "./geography.ts";
import type { Layout } from "./rows.ts";

const ports = { meridian: 7_400, global: 7_401, near: 7_402, zookeeper: 2_181, etcd: 2_379 };

/**
 * A global tier of three, and a region of one node with both doors in each site that has callers.
 * The doors' roots and the SDK's keys are in one zone.
 */
export function meridianDeployment(ground: Ground, layout: Layout): Deployment {
  const isInGroup = layout === "group";
  const { directory, program, hostOf } = ground;
  const at = (site: Site, port: keyof typeof ports): string => `${hostOf(site)}:${ports[port]}`;
  const root = isInGroup ? "/near" : "/global";
  const regions: readonly Site[] = isInGroup ? ["asia"] : ["east", "europe", "asia"];
  const global = membersOf("global", worldVoters, at);
  const near = isInGroup ? membersOf("near", groupVoters, at) : [];
  const regional = regions.map((site) => {
    const door = (name: "zookeeper" | "etcd") => ({
      listen: at(site, name),
      root: `${root}/${name}`,
    });
    const doors = { zookeeper: door("zookeeper"), etcd: door("etcd") };
    return { name: `${site}-1`, site, settings: { address: at(site, "meridian"), doors } };
  });
  const nodes = [...global, ...near, ...regional];
  const zones = [
    { prefix: "/", consistency: "strict" },
    {
      prefix: root,
      consistency: "strict",
      ...(isInGroup ? { home: "near" } : { strictReads: "local" }),
    },
  ];
  const fleet = {
    platform: "bench",
    address: "{node}:7400",
    data: join(directory, "{node}"),
    certificates: "off",
    global: groupOf(worldVoters),
    ...(isInGroup && { groups: { near: groupOf(groupVoters) } }),
    ...(layout !== "global" && { zones }),
    regions: Object.fromEntries(regions.map((site) => [site, { voters: 1 }])),
    nodes: Object.fromEntries(nodes.map(({ name, settings }) => [name, settings])),
  };
  const file = join(directory, "fleet.yaml");
  writeFileSync(file, JSON.stringify(fleet));
  const server = [process.execPath, program, "server", "--fleet", file, "--node"];
  return {
    servers: nodes.map(({ name, site }) => ({ name, site, command: [...server, name] })),
    protocol: "meridian",
    voters: (isInGroup ? near : global).map(({ settings }) => settings.address),
    targetOf(column, site) {
      if (column === "sdk" || column === "plain") {
        const protocol = column === "sdk" ? "meridian" : column;
        return { protocol, site, address: at(site, "meridian"), parent: `${root}/${column}` };
      }
      const protocol = column === "etcd-door" ? "etcd" : "zookeeper";
      return { protocol, site, address: at(site, protocol), parent: "/bench" };
    },
  };
}

/** Failback returns the lead to the primary if a slow start gave it to the secondary. */
function groupOf([primary, secondary, witness]: Voters): object {
  return {
    primary: { region: primary, voters: 1 },
    secondary: { region: secondary, voters: 1 },
    witnesses: [witness],
    failback: { dwellMs: 1_000 },
  };
}

/** Returns the nodes of a group, with the names that a fleet file gives them. */
function membersOf(
  group: "global" | "near",
  voters: Voters,
  at: (site: Site, port: keyof typeof ports) => string,
) {
  const witness = group === "global" ? "witness" : `${group}-witness`;
  return voters.map((site, place) => {
    return {
      name: `${site}-${place === 2 ? witness : group}-1`,
      site,
      settings: { address: at(site, group) },
    };
  });
}
