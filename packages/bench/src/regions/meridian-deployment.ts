import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { calledFromAfar, type Deployment, type Ground } from "./deployment.ts";
import { groupVoters, type Site, type Voters, worldVoters } from "./geography.ts";
import type { Layout } from "./rows.ts";

const ports = { meridian: 7_400, global: 7_401, near: 7_402, zookeeper: 2_181, etcd: 2_379 };

/** Failback returns the lead to the primary if a slow start gave it to the secondary. */
const failback = { dwellMs: 1_000 };

/**
 * A global tier of three, and a region of one node with both doors in each site that has callers.
 * The doors' roots and the SDK's keys are in one zone.
 */
export function meridianDeployment(ground: Ground, layout: Layout): Deployment {
  const isInGroup = layout === "group";
  const at = addressesOn(ground);
  const root = isInGroup ? "/near" : "/global";
  const regions: readonly Site[] = isInGroup ? ["asia"] : ["east", "europe", "asia"];
  const global = membersOf("global", worldVoters, at);
  const near = isInGroup ? membersOf("near", groupVoters, at) : [];
  const regional = regions.map((site) => entrance(ground, `${site}-1`, site, root));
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
    global: groupOf(worldVoters),
    ...(isInGroup && { groups: { near: groupOf(groupVoters) } }),
    ...(layout !== "global" && { zones }),
    regions: Object.fromEntries(regions.map((site) => [site, { voters: 1 }])),
  };
  const voters = (isInGroup ? near : global).map(({ settings }) => settings.address);
  return { ...deployed(ground, fleet, nodes, root), voters };
}

/** A global tier without regional clusters. Callers use the first voter of their site. */
export function tierDeployment(
  ground: Ground,
  { voters, hasWitness }: { readonly voters: number; readonly hasWitness: boolean },
): Deployment {
  const [first, second, third] = worldVoters;
  const nodes = worldVoters.flatMap((site): readonly FleetNode[] => {
    const other = (name: string, place: number): FleetNode => {
      return {
        name,
        site,
        settings: { address: `${ground.hostOf(site)}:${ports.meridian + place}` },
      };
    };
    if (hasWitness && site === third) return [other(`${site}-witness-1`, 0)];
    return Array.from({ length: voters }, (_, place) => {
      const name = `${site}-global-${place + 1}`;
      return place === 0 ? entrance(ground, name, site, "/global") : other(name, place);
    });
  });
  const global = {
    primary: { region: first, voters },
    secondary: { region: second, voters },
    ...(hasWitness ? { witnesses: [third] } : { tertiary: { region: third, voters } }),
    failback,
  };
  const addresses = nodes.map(({ settings }) => settings.address);
  return { ...deployed(ground, { global }, nodes, "/global"), voters: addresses };
}

/** Three voters side by side, whose clients are far away. */
export function farDeployment(ground: Ground): Deployment {
  return calledFromAfar(tierDeployment(ground, { voters: 1, hasWitness: false }));
}

interface FleetNode {
  readonly name: string;
  readonly site: Site;
  readonly settings: { readonly address: string; readonly doors?: object };
}

function addressesOn({ hostOf }: Ground): (site: Site, port: keyof typeof ports) => string {
  return (site, port) => `${hostOf(site)}:${ports[port]}`;
}

/** The node that the callers of a site use. It has both doors. */
function entrance(ground: Ground, name: string, site: Site, root: string): FleetNode {
  const at = addressesOn(ground);
  const door = (kind: "zookeeper" | "etcd") => ({
    listen: at(site, kind),
    root: `${root}/${kind}`,
  });
  const doors = { zookeeper: door("zookeeper"), etcd: door("etcd") };
  return { name, site, settings: { address: at(site, "meridian"), doors } };
}

/** Writes the fleet file, which has `layout` beside the keys that all layouts share. */
function deployed(
  ground: Ground,
  layout: object,
  nodes: readonly FleetNode[],
  root: string,
): Omit<Deployment, "voters"> {
  const { directory, program } = ground;
  const at = addressesOn(ground);
  const fleet = {
    platform: "bench",
    address: "{node}:7400",
    data: join(directory, "{node}"),
    certificates: "off",
    ...layout,
    nodes: Object.fromEntries(nodes.map(({ name, settings }) => [name, settings])),
  };
  const file = join(directory, "fleet.yaml");
  writeFileSync(file, JSON.stringify(fleet));
  const server = [process.execPath, program, "server", "--fleet", file, "--node"];
  return {
    servers: nodes.map(({ name, site }) => ({ name, site, command: [...server, name] })),
    protocol: "meridian",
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

function groupOf([primary, secondary, witness]: Voters): object {
  return {
    primary: { region: primary, voters: 1 },
    secondary: { region: secondary, voters: 1 },
    witnesses: [witness],
    failback,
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
