import { lookup, Resolver } from "node:dns/promises";
import { existsSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { lookUpDirectly } from "./direct-lookup.ts";
import { NameBook } from "./name-book.ts";

/** As long as the system's resolver waits for one answer: see resolv.conf(5). */
const directMs = 5_000;

/** The host names that this process dials. */
export const machineNames: NameBook = new NameBook({
  system: async (host) => (await lookup(host, { all: true })).map(({ address }) => address),
  direct: askServers,
  nowMs: () => performance.now(),
  pause: (ms) => sleep(ms, undefined, { ref: false }),
});

async function askServers(host: string): Promise<readonly string[]> {
  if (process.platform !== "linux") throw new Error("the resolver's settings are not in files");
  const settings = {
    resolvConf: textOf("/etc/resolv.conf"),
    nsswitchConf: textOf("/etc/nsswitch.conf"),
    hosts: textOf("/etc/hosts"),
    hostname: hostname(),
    environment: process.env,
  };
  return await lookUpDirectly(host, settings, new Resolver({ timeout: directMs, tries: 1 }));
}

/** Reads without the thread pool, where lookups may be hanging. */
function textOf(path: string): string {
  return existsSync(path) ? readFileSync(path, "latin1") : "";
}
