import { parseAddress } from "@meridian/input";
import { allocatorEnvironment } from "@meridian/server/process";
import { tierOf } from "@meridian/server/topology";

import type { Fleet } from "./fleet.ts";

/** Variable that names the image; there is none in a registry yet. */
const image = "${MERIDIAN_IMAGE:-meridian}";

/** A Compose file that runs all nodes of a fleet on one machine, each under its own name. */
export function composeFile({ document, nodes }: Fleet): object {
  const { certificates } = document;
  const services = nodes.map((node) => {
    const { name, role, address } = node;
    const data = document.data.replace(/\{(\w+)\}/g, (_, key: string) => {
      return { node: name, set: node.set, region: node.region }[key] ?? "";
    });
    const { host = name } = parseAddress(address) ?? {};
    const volumes = [
      "./fleet.yaml:/etc/meridian/fleet.yaml:ro",
      ...(certificates === "off" ? [] : [`./certificates:${certificates}:ro`]),
      ...(tierOf(role) === "edge" ? [] : [`${name}:${data}`]),
    ];
    const service = {
      image,
      command: ["server", "--fleet", "/etc/meridian/fleet.yaml", "--node", name],
      environment: allocatorEnvironment,
      restart: "unless-stopped",
      stop_grace_period: "30s",
      networks: { default: { aliases: [host] } },
      volumes,
    };
    return [name, service] as const;
  });
  const kept = nodes.filter(({ role }) => tierOf(role) !== "edge");
  return {
    name: document.platform,
    services: Object.fromEntries(services),
    volumes: Object.fromEntries(kept.map(({ name }) => [name, {}])),
  };
}
