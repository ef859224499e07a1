import { portRange } from "@meridian/server/config";

import { type Fleet, nodeConfig } from "./fleet.ts";
import { listenersOf } from "./footprint.ts";

/** Describes the weaknesses in a fleet's fault tolerance, one sentence each. */
export function weaknesses(fleet: Fleet): readonly string[] {
  const { document } = fleet;
  const found: string[] = [];
  for (const [region, { voters }] of Object.entries(document.regions)) {
    if (voters === 1)
      found.push(`${region} has only one voter: losing that machine loses the region's data`);
    else if (voters % 2 === 0) {
      const same = voters - 1;
      found.push(
        `${region} has ${voters} voters, which tolerate no more failures than ${same} would`,
      );
    }
  }
  found.push(...collisions(fleet), ...unevenBackends(fleet));
  for (const [name, { primary, secondary }] of Object.entries(document.groups ?? {})) {
    if (secondary !== undefined) continue;
    found.push(`group ${name} has one site: losing ${primary.region} stops its zones`);
  }
  return [...found, ...sharedRegions(document.global)];
}

/** Finds the regions whose loss stops the global tier. Other groups are refused with these. */
function sharedRegions(plan: Fleet["document"]["global"]): readonly string[] {
  const { primary, secondary, tertiary, witnesses = [] } = plan ?? {};
  const found: string[] = [];
  if (primary === undefined || secondary === undefined) return found;
  if (primary.region === secondary.region) {
    found.push(
      `primary and secondary are both in ${primary.region}: losing that region stops strict writes`,
    );
  }
  for (const { region } of [primary, secondary]) {
    if (tertiary?.region === region) {
      found.push(`two sites are in ${region}: losing that region stops strict writes`);
    }
    const there = witnesses.filter((witness) => witness === region).length;
    if (there * 2 > witnesses.length) {
      found.push(`most witnesses are in ${region}: losing that region stops strict writes`);
    }
  }
  return found;
}

/** Finds regions whose voters list different backends. Whichever of them leads imposes its own. */
function unevenBackends(fleet: Fleet): readonly string[] {
  const listOf = (name: string): string =>
    JSON.stringify(nodeConfig(fleet, name).backend?.map(({ address, root }) => [address, root]));
  return Object.keys(fleet.document.regions).flatMap((region) => {
    const voters = fleet.nodes.filter((it) => it.region === region && it.role === "regional-voter");
    const [first = "", ...others] = voters.map(({ name }) => name);
    const odd = others.find((name) => listOf(name) !== listOf(first));
    const text = `${first} and ${odd} list different backends`;
    return odd === undefined
      ? []
      : [`${text}: a change of leader would change the primary backend`];
  });
}

/** Finds nodes that are configured with the same host and port. */
function collisions(fleet: Fleet): readonly string[] {
  const { nodes } = fleet;
  const found: string[] = [];
  const owners = new Map<string, string>();
  const ranges: { name: string; host: string; first: number; last: number }[] = [];
  const claim = (name: string, key: string, place: string): void => {
    const owner = owners.get(place);
    if (owner === undefined) owners.set(place, name);
    else found.push(`${owner} and ${name} both use ${place}: give one a different \`${key}\``);
  };
  for (const { name, address } of nodes) claim(name, "address", address);
  for (const { name, address } of nodes) {
    const host = address.slice(0, address.lastIndexOf(":"));
    const config = nodeConfig(fleet, name);
    for (const { key, port } of listenersOf(config).slice(1)) {
      if (port !== 0) claim(name, key.replace(/\.listen$/, ""), `${host}:${port}`);
    }
    const { ports = "", host: own = host } = config.doors;
    const [first, last] = portRange(ports) ?? [];
    if (first === undefined || last === undefined) continue;
    const other = ranges.find((it) => it.host === own && it.first <= last && first <= it.last);
    if (other !== undefined) {
      const shared = `${own}:${Math.max(first, other.first)}-${Math.min(last, other.last)}`;
      found.push(
        `${other.name} and ${name} both use ${shared}: give one a different \`doors.host\``,
      );
    }
    ranges.push({ name, host: own, first, last });
  }
  return found;
}
