import { relative } from "node:path/posix";

import { allocatorEnvironment } from "@meridian/server/process";

import { checksumOf, type Container, fleetPath, imageUser, isWithin } from "./container.ts";
import { type Fleet, hostsOf } from "./fleet.ts";

/** The containers' user. Operators can override it if the image's user cannot read the keys. */
const user = `\${MERIDIAN_USER:-${imageUser}:${imageUser}}`;
/** The service that changes the owner of the volumes from root to `user`. */
const owner = "own-volumes";

/** Builds a Compose file that runs all nodes of a fleet on one machine, each under its own name. */
export function composeFile(fleet: Fleet, containers: readonly Container[], tag: string): object {
  const image = `\${MERIDIAN_IMAGE:-${tag}}`;
  const kept = containers.flatMap(({ node, config }) =>
    config.data === undefined ? [] : node.name,
  );
  const services = containers.map((container, at) => {
    const { name, region } = container.node;
    // Docker runs a proxy process for each published port, so one node stands for its region.
    const earlier = containers.slice(0, at).filter(({ node }) => node.region === region);
    const published = new Set(earlier.flatMap((it) => it.storePorts));
    const storePorts = container.storePorts.filter((port) => !published.has(port));
    return [name, { image, ...serviceOf(fleet, { ...container, storePorts }) }] as const;
  });
  const owning = {
    image,
    user: "0:0",
    entrypoint: ["chown", "-R", user, "/volumes"],
    command: [],
    network_mode: "none",
    volumes: kept.map((name) => `${name}:/volumes/${name}`),
  };
  return {
    name: fleet.document.platform,
    services: { [owner]: owning, ...Object.fromEntries(services) },
    volumes: Object.fromEntries(kept.map((name) => [name, {}])),
  };
}

/**
 * Returns the directories next to the Compose file that serve as mount points. They must exist,
 * because the engine cannot create a mount point in a read-only mount.
 */
export function mountPoints(containers: readonly Container[]): readonly string[] {
  const points = containers.flatMap(({ inputs, config: { data } }) => {
    const paths = [...inputs.map(({ path }) => path), ...(data === undefined ? [] : [data])];
    return inputs.flatMap((outer) =>
      paths
        .filter((path) => path !== outer.path && isWithin(path, outer.path))
        .map((path) => `${outer.name}/${relative(outer.path, path)}`),
    );
  });
  return [...new Set(points)];
}

function serviceOf(fleet: Fleet, container: Container): object {
  const { node, config, listeners, storePorts, inputs } = container;
  return {
    command: ["server", "--fleet", fleetPath, "--node", node.name],
    user,
    read_only: true,
    cap_drop: ["ALL"],
    security_opt: ["no-new-privileges:true"],
    depends_on: { [owner]: { condition: "service_completed_successfully" } },
    environment: allocatorEnvironment,
    labels: { "meridian.fleet-checksum": checksumOf(fleet) },
    restart: "unless-stopped",
    stop_grace_period: "30s",
    networks: { default: { aliases: hostsOf(fleet, node) } },
    // All nodes use the same ports, so the engine chooses the host ports.
    ports: [...listeners.map(({ port }) => port), ...storePorts].map(
      (port) => `127.0.0.1::${port}`,
    ),
    volumes: [
      `./fleet.yaml:${fleetPath}:ro`,
      ...inputs.map(({ name, path }) => `./${name}:${path}:ro`),
      ...(config.data === undefined ? [] : [`${node.name}:${config.data}`]),
    ],
  };
}
