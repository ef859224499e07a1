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
/** The command that installs Consul. */
export const consulInstallation = `micromamba create -y -p ${prefix} -c conda-forge consul`;

/**
 * Starts one Consul server, which `scratch` stops, and returns its address. With `token`, the
 * server denies all access to callers that have no token.
 */
export async function startConsul(scratch: Scratch, token?: string): Promise<string> {
  const port = await claimPorts("servers");
  const settings = [
    `ports { http = ${port}, server = ${port + 1}, serf_lan = ${port + 2} }`,
    "ports { dns = -1, grpc = -1, serf_wan = -1 }",
    "performance { raft_multiplier = 1 }",
    "disable_update_check = true",
    ...(token === undefined
      ? []
      : [`acl { enabled = true, default_policy = "deny", tokens { master = "${token}" } }`]),
  ].map((text) => `-hcl=${text}`);
  // The path is a separate argument, so that `Scratch` can find the process.
  const place = ["-bind=127.0.0.1", "-data-dir", join(scratch.path, "consul")];
  spawn(program, ["agent", "-server", "-bootstrap-expect=1", ...place, ...settings], {
    stdio: "ignore",
  });
  const address = `127.0.0.1:${port}`;
  await until("Consul serves", 30_000, async () => {
    const headers = { "x-consul-token": token ?? "" };
    const response = await fetch(`http://${address}/v1/kv/none?consistent`, { headers });
    return response.status === 404 || undefined;
  });
  return address;
}

/** Starts a client agent of the server at an address, and returns its address and process. */
export async function startConsulAgent(scratch: Scratch, server: string) {
  const port = await claimPorts("servers");
  const ports = `http = ${port}, serf_lan = ${port + 2}, dns = -1, grpc = -1, serf_wan = -1`;
  const settings = [`-hcl=ports { ${ports} }`, "-hcl=disable_update_check = true"];
  const joining = `-retry-join=127.0.0.1:${Number(server.split(":")[1]) + 2}`;
  const place = ["-bind=127.0.0.1", "-node=agent", "-data-dir", join(scratch.path, "agent")];
  const agent = spawn(program, ["agent", joining, ...place, ...settings], { stdio: "ignore" });
  const address = `127.0.0.1:${port}`;
  // The agent's first sync adds its tagged addresses, seconds after it has joined. If the agent is
  // leaving by then, that sync registers it again, and it stays in the catalog.
  await until("the agent has registered itself", 60_000, async () => {
    return (await callConsul(address, "GET", "catalog/node/agent")).includes('"lan"') || undefined;
  });
  return { address, process: agent };
}

export const masterToken = "0b7f3c1e-5a64-4d2b-9c11-7e0f4a9d2c55";

/** Calls the HTTP API with `masterToken`. */
export async function callConsul(
  address: string,
  method: string,
  path: string,
  body?: string,
): Promise<string> {
  const request = { method, headers: { "x-consul-token": masterToken }, ...(body && { body }) };
  const response = await fetch(`http://${address}/v1/${path}`, request);
  if (!response.ok) throw new Error(await response.text());
  return await response.text();
}
