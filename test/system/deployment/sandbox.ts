import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { root } from "../support/program.ts";

/** A host directory that is mounted in a sandbox. */
interface Mount {
  readonly source: string;
  readonly target: string;
  readonly isWritable: boolean;
}

/** What a container runtime would set up. */
export interface Surroundings {
  /** The `nsenter` arguments for entering the sandbox's network. */
  readonly network: readonly string[];
  /** The text of `/etc/hosts`. */
  readonly hosts: string;
  readonly user: number;
  readonly group: number;
  readonly mounts: readonly Mount[];
  readonly environment: Readonly<Record<string, string>>;
}

/**
 * Builds a read-only root file system in `folder` with the system's programs and `meridian`.
 * Returns a command prefix that runs a command inside it with no capabilities.
 */
export function sandbox(folder: string, surroundings: Surroundings): readonly string[] {
  const { network, hosts, user, group, environment } = surroundings;
  const node = realpathSync(process.execPath);
  const mounts = [
    // Some builds of Node, such as conda-forge's, load libraries from beside their folder.
    { source: join(node, "../../lib"), target: "/opt/lib", isWritable: false },
    { source: "/usr", target: "/usr", isWritable: false },
    { source: root, target: "/opt/meridian", isWritable: false },
    ...surroundings.mounts,
  ];
  for (const path of ["/etc", "/dev", "/proc", "/opt/bin", ...mounts.map(({ target }) => target)]) {
    mkdirSync(join(folder, path), { recursive: true });
  }
  for (const name of ["bin", "sbin", "lib", "lib64"])
    symlinkSync(`usr/${name}`, join(folder, name));
  writeFileSync(join(folder, "etc/hosts"), hosts);
  writeFileSync(join(folder, "opt/bin/node"), "");
  symlinkSync("/opt/meridian/packages/cli/bin/meridian.js", join(folder, "opt/bin/meridian"));
  const variables = Object.entries({ ...environment, PATH: "/opt/bin:/usr/bin" });
  const script = [
    `mount --bind -o ro '${folder}' '${folder}'`,
    `mount --bind -o ro '${node}' '${folder}/opt/bin/node'`,
    `mount --rbind /dev '${folder}/dev'`,
    `mount --rbind /proc '${folder}/proc'`,
    ...mounts.map(({ source, target, isWritable }) => {
      return `mount --bind -o ${isWritable ? "rw" : "ro"} '${source}' '${folder}${target}'`;
    }),
    `exec chroot '${folder}' "$@"`,
  ];
  return [
    ["nsenter", ...network, "unshare", "--mount", "sh", "-ec", script.join("\n"), "sandbox"],
    ["setpriv", `--reuid=${user}`, `--regid=${group}`, "--clear-groups", "--no-new-privs"],
    ["--bounding-set=-all", "--pdeathsig=KILL"],
    ["env", "-i", ...variables.map((pair) => pair.join("="))],
  ].flat();
}
