import { spawn } from "node:child_process";
import { text } from "node:stream/consumers";

import { parseAddress } from "@meridian/input";
import { shell } from "@meridian/zones";

/** The node that an operator's shell command targets. */
export interface CommandTarget {
  readonly node: string;
  readonly region: string;
  /** host:port of the node, or undefined if it has not started yet. */
  readonly address?: string | undefined;
}

/**
 * Substitutes `{node}`, `{host}`, `{address}` and `{region}` in a shell command, quoted if needed.
 */
export function fillCommand(command: string, { node, region, address }: CommandTarget): string {
  const host = parseAddress(address ?? "")?.host;
  const values: Readonly<Record<string, string | undefined>> = { node, host, address, region };
  return command.replaceAll(/\{(node|host|address|region)\}/g, (_, key: string) => {
    const value = values[key] ?? "";
    return value === "" ? "" : shell`${value}`;
  });
}

/** Options for `runCommand`. */
export interface RunOptions {
  /** Captures the command's stdout in the result instead of forwarding it to stderr. */
  readonly reads?: boolean;
  readonly signal?: AbortSignal;
  /** The command's environment. Defaults to this process's. */
  readonly env?: NodeJS.ProcessEnv;
}

/** Runs a shell command. */
export async function runCommand(
  command: string,
  { reads = false, ...options }: RunOptions = {},
): Promise<{ readonly code: number; readonly stdout: string }> {
  const stdio = ["ignore", reads ? "pipe" : 2, 2] as const;
  const child = spawn("/bin/sh", ["-c", command], { ...options, stdio: [...stdio] });
  const code = new Promise<number>((resolve, reject) => {
    child.once("error", reject);
    child.once("exit", (status) => resolve(status ?? 1));
  });
  const stdout = child.stdout === null ? "" : text(child.stdout);
  return { code: await code, stdout: await stdout };
}
