import { dirname, join } from "node:path/posix";

import {
  checkMount,
  type Container,
  fleetPath,
  type InputDirectory,
  inputOf,
  united,
} from "../container.ts";
import { type Fleet, refusal } from "../fleet.ts";
import { isWithin } from "../footprint.ts";
import { type BackupAgent, backupAgentsOf } from "./agent.ts";
import { directoryOf } from "./schema.ts";

/** Path of an agent's file of contexts inside its container. */
export const contextsPath: string = join(dirname(fleetPath), "contexts.json");

/** The requirements of a backup agent's container. */
export interface AgentContainer {
  readonly agent: BackupAgent;
  readonly inputs: readonly InputDirectory[];
  /** Where the backup location is mounted; undefined for S3. */
  readonly directory: string | undefined;
}

/**
 * Returns the containers of a fleet's backup agents. A directory that `nodes` mount keeps its name.
 * @throws {ConfigError} at the line of a path that cannot work in a container.
 */
export function agentContainersOf(
  fleet: Fleet,
  nodes: readonly Container[],
): readonly AgentContainer[] {
  const known = nodes.flatMap(({ inputs }) => inputs);
  const pathsByName = new Map(known.map(({ name, path }) => [name, path]));
  return backupAgentsOf(fleet).map((agent) => {
    const { neighbor, plan, files } = agent;
    const inputs = united(files.map((file) => inputOf(fleet, neighbor, file, pathsByName)));
    const directory = directoryOf(plan.to);
    if (directory === undefined) return { agent, inputs, directory };
    checkMount(fleet, neighbor, "backup.to", directory);
    const around = inputs.find(({ path }) => isWithin(directory, path));
    if (around === undefined) return { agent, inputs, directory };
    const message =
      `${around.path} is mounted read-only for ${around.files.join(", ")}: ` +
      "keep the backups in another directory";
    throw refusal(fleet, neighbor, "backup.to", message);
  });
}

/** Escapes a text for Compose and the kubelet, which both substitute variables after a `$`. */
export function literal(text: string): string {
  return text.replaceAll("$", () => "$$");
}
