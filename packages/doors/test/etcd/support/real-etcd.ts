import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import net from "node:net";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

/** Whether a program can be run here. */
export function isInstalled(program: string, ...args: readonly string[]): boolean {
  try {
    execFileSync(program, [...args], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}

/** Path of the etcd 3.6 binary that `buildControl` builds. */
export const control: string = join(homedir(), ".cache/meridian-programs/etcd-3.6/bin/etcd");

const source = "packages/doors/test/etcd/support/etcd-server";

/** The command that builds etcd 3.6. Run it from the repository root. */
export const buildControl: string = `go build -C ${source} -o ${control}`;

/** Returns the newest available etcd: 3.6 if it has been built, otherwise the system's. */
export function newestEtcd(): string {
  return existsSync(control) ? control : "etcd";
}

/** A real etcd server started for a test. */
export interface RealEtcd {
  readonly address: string;
  close(): Promise<void>;
}

/**
 * Starts a single etcd member on free ports, with an empty data directory. `more` returns further
 * settings, given the client URL.
 */
export async function startEtcd(
  program = "etcd",
  more = (_url: string): Record<string, string> => ({}),
): Promise<RealEtcd> {
  const directory = mkdtempSync(join(tmpdir(), "etcd-"));
  const [client, peer] = [await freePort(), await freePort()];
  const urls = { client: `http://127.0.0.1:${client}`, peer: `http://127.0.0.1:${peer}` };
  const settings = {
    "data-dir": directory,
    "listen-client-urls": urls.client,
    "advertise-client-urls": urls.client,
    "listen-peer-urls": urls.peer,
    "initial-advertise-peer-urls": urls.peer,
    "initial-cluster": `default=${urls.peer}`,
    "log-level": "error",
    ...more(urls.client),
  };
  const args = Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
  const server = spawn(program, args, { stdio: "ignore" });
  const address = `127.0.0.1:${client}`;
  for (let tries = 0; tries < 600 && !(await isHealthy(address)); tries += 1) await pause(50);
  return {
    address,
    async close() {
      const ended = once(server, "exit");
      server.kill("SIGKILL");
      await ended;
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

async function isHealthy(address: string): Promise<boolean> {
  try {
    const response = await fetch(`http://${address}/health`);
    return response.ok;
  } catch {
    return false;
  }
}

/** Finds a port that is currently free. */
export async function freePort(): Promise<number> {
  const server = net.createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as net.AddressInfo;
  server.close();
  await once(server, "close");
  return port;
}
