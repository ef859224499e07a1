import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { buildPrograms, missingPrograms } from "../../robustness/clients/programs.ts";
import { succeeds } from "../../system/support/installed.ts";
import { whyNoWan } from "../../wan/wan.ts";
import type { Plan } from "./run.ts";
import { nameServerAddress } from "./sites.ts";

/** Returns what this machine lacks for the scenario, or undefined if it lacks nothing. */
export function whyNoNetworkScenario(): string | undefined {
  const install = succeeds("strace", "-V") ? missingPrograms() : "apt-get install strace";
  return whyNoWan() ?? (install && `needs more programs: ${install}`);
}

/**
 * Runs the scenario in a process with its own network and `/etc/resolv.conf`, which reaches only
 * the fleet. Returns whether it passed.
 */
export async function runNetworkScenario(
  folder: string,
  options: Omit<Plan, "programs">,
): Promise<boolean> {
  const plan: Plan = { ...options, programs: await buildPrograms() };
  const resolver = join(folder, "resolv.conf");
  writeFileSync(resolver, `nameserver ${nameServerAddress}\n`);
  const mounted = ["sh", "-ec", 'mount --bind "$0" /etc/resolv.conf; exec "$@"', resolver];
  const program = [process.execPath, join(import.meta.dirname, "isolated.ts")];
  const words = ["--net", "--mount", ...mounted, ...program, folder, JSON.stringify(plan)];
  const child = spawn("unshare", words, { stdio: "inherit" });
  await once(child, "exit");
  return child.exitCode === 0;
}
