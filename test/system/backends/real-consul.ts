import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

import { until } from "../support/condition.ts";
import { succeeds } from "../support/installed.ts";
import { claimPorts, type Scratch } from "../support/scratch.ts";

const prefix = join(homedir(), ".cache/meridian-programs/consul");
const program = existsSync(join(prefix, "bin/consul")) ? join(prefix, "bin/consul") : "consul";

/** Whether Consul is installed. */
export const hasConsul: boolean = succeeds(program, "version");
/** The command that installs it. */
export const consulInstallation = `micromamba create -y -p ${prefix} -c conda-forge consul`;

/**
 * Starts one Consul server in a scratch directory, which also ends it. Gives its address. With
 * `masterToken`, it denies everything to callers without a token.
 */
export async function startConsul(scratch: Scratch, masterToken?: string): Promise<string> {
  const port = await claimPorts("servers");
  const settings = [
    `ports { http = ${port}, server = ${port + 1}, serf_lan = ${port + 2} }`,
    "ports { dns = -1, grpc = -1, serf_wan = -1 }",
    "performance { raft_multiplier = 1 }",
    "disable_update_check = true",
    ...(masterToken === undefined
      ? []
      : [`acl { enabled = true, default_policy = "deny", tokens { master = "${masterToken}" } }`]),
  ].map((text) => `-hcl=${text}`);
  // A word of its own: by that the scratch directory finds the process.
  const place = ["-bind=127.0.0.1", "-data-dir", join(scratch.path, "consul")];
  spawn(program, ["agent", "-server", "-bootstrap-expect=1", ...place, ...settings], {
    stdio: "ignore",
  });
  const address = `127.0.0.1:${port}`;
  await until("Consul serves", 30_000, async () => {
    const headers = { "x-consul-token": masterToken ?? "" };
    const response = await fetch(`http://${address}/v1/kv/none?consistent`, { headers });
    return response.status === 404 || undefined;
  });
  return address;
}
