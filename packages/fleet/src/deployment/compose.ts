import { relative } from "node:path/posix";

import { allocatorEnvironment } from "@meridian/server/process";

import { commandOf, environmentOf, flagsOf } from "./backup/agent.ts";
import { type AgentContainer, contextsPath, literal } from "./backup/container.ts";
import {
  checksumOf,
  type Container,
  fleetPath,
  imageUser,
  type InputDirectory,
} from "./container.ts";
import { type Fleet, hostsOf } from "./fleet.ts";
import { isWithin } from "./footprint.ts";

/** The containers' user. Operators can override it if the image's user cannot read the keys. */
const user = `\${MERIDIAN_USER:-${imageUser}:${imageUser}}`;
/** The service that changes the owner of the volumes from root to `user`. */
const owner = "own-volumes";

/** The restrictions of nodes and backup agents. */
const confinement = {
  user,
  read_only: true,
  cap_drop: ["ALL"],
  security_opt: ["no-new-privileges:true"],
};

/** Builds a Compose file that runs a fleet's nodes and agents on one machine, by their names. */
export function composeFile(
  fleet: Fleet,
  containers: readonly Container[],
  agents: readonly AgentContainer[],
  tag: string,
): object {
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
  const backups = agents.map(
    (it) => [it.agent.name, { image, ...agentService(fleet, it) }] as const,
  );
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
    services: { [owner]: owning, ...Object.fromEntries([...services, ...backups]) },
    volumes: Object.fromEntries(kept.map((name) => [name, {}])),
  };
}

/**
 * Returns the directories next to the Compose file that serve as mount points. They must exist,
 * because the engine cannot create a mount point in a read-only mount.
 */
export function mountPoints(
  containers: readonly (Container | AgentContainer)[],
): readonly string[] {
  const points = containers.flatMap((container) => {
    const { inputs } = container;
    const data = "config" in container ? container.config.data : undefined;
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
    ...confinement,
    depends_on: { [owner]: { condition: "service_completed_successfully" } },
    environment: allocatorEnvironment,
    healthcheck: {
      test: ["CMD", "meridian", "fleet", "ready", fleetPath, "--node", node.name],
      interval: "30s",
      timeout: "20s",
      // A node that restores a backup does not respond.
      start_period: "1h",
    },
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
      ...inputs.map(mountOf),
      ...(config.data === undefined ? [] : [`${node.name}:${config.data}`]),
    ],
  };
}

function agentService(fleet: Fleet, { agent, inputs, directory }: AgentContainer): object {
  const environment = Object.entries(environmentOf(agent, contextsPath));
  // The backups stay in the host's directory, since `docker compose down -v` deletes volumes.
  const bind = { create_host_path: false };
  const location = { type: "bind", source: directory, target: directory, bind };
  return {
    command: [...commandOf(agent), ...flagsOf(agent.plan)].map(literal),
    ...confinement,
    environment: Object.fromEntries(environment.map(([name, value]) => [name, literal(value)])),
    labels: { "meridian.fleet-checksum": checksumOf(fleet) },
    restart: "unless-stopped",
    stop_grace_period: "30s",
    volumes: [
      ...(agent.tls === undefined ? [] : [`./${agent.name}.json:${contextsPath}:ro`]),
      ...inputs.map(mountOf),
      ...(directory === undefined ? [] : [location]),
    ],
  };
}

function mountOf({ name, path }: InputDirectory): string {
  return `./${name}:${path}:ro`;
}
