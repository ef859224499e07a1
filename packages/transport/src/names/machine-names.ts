import { lookup, Resolver } from "node:dns/promises";
import { setTimeout as sleep } from "node:timers/promises";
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
  if (!host.includes(".")) throw new Error(`${host} needs the hosts file or a search domain`);
  const resolver = new Resolver({ timeout: directMs, tries: 1 });
  const answers = await Promise.allSettled([resolver.resolve4(host), resolver.resolve6(host)]);
  const addresses = answers.flatMap((it) => (it.status === "fulfilled" ? it.value : []));
  if (addresses.length === 0) throw new Error(`no DNS server gave an address for ${host}`);
  return addresses;
}
