import type { Resolver } from "node:dns/promises";

/** What the system's resolver reads. A file that does not exist is empty. */
export interface ResolverSettings {
  readonly resolvConf: string;
  readonly nsswitchConf: string;
  readonly hosts: string;
  readonly hostname: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** The answers that say that a name has no address. Any other failure leaves that open. */
const absent: ReadonlySet<string | undefined> = new Set(["ENOTFOUND", "ENODATA"]);
/** The resolver caps `ndots` at this value. */
const ndotsMax = 15;

/**
 * Asks the DNS servers for the addresses that the system's resolver would give. In a pod,
 * `eu-1.eu` is first completed by the search domains. It is also a name below a top-level domain,
 * which counts only once the servers have denied all earlier candidates.
 * @throws {Error} if the name has no address, or only the system's resolver can tell.
 */
export async function lookUpDirectly(
  host: string,
  settings: ResolverSettings,
  servers: Pick<Resolver, "resolve4" | "resolve6">,
): Promise<readonly string[]> {
  for (const name of isLeftToDns(host, settings) ? candidatesFor(host, settings) : []) {
    // oxlint-disable-next-line no-await-in-loop -- a name counts only if earlier ones are absent
    const answers = await Promise.allSettled([servers.resolve4(name), servers.resolve6(name)]);
    const addresses = answers.flatMap((it) => (it.status === "fulfilled" ? it.value : []));
    if (addresses.length > 0) return addresses;
    for (const answer of answers) {
      if (answer.status === "fulfilled") continue;
      const error = answer.reason as NodeJS.ErrnoException;
      if (!absent.has(error.code)) throw error;
    }
  }
  throw new Error(`no DNS server gave an address for ${host}`);
}

/** Whether no source that comes before DNS may know the name: see nsswitch.conf(5). */
function isLeftToDns(host: string, { nsswitchConf, hosts }: ResolverSettings): boolean {
  const sources = /^\s*hosts\s*:(.*)/m.exec(nsswitchConf)?.[1] ?? "files dns";
  if (!/^\s*(?:files\s+)?dns\b/.test(sources)) return false;
  const name = host.toLowerCase().replace(/\.$/, "");
  return !wordsIn(hosts.toLowerCase().replaceAll(/#.*/g, "")).includes(name);
}

/** The absolute names to try, in order, as far as glibc and musl agree: see resolv.conf(5). */
function candidatesFor(host: string, settings: ResolverSettings): readonly string[] {
  const { resolvConf, hostname, environment } = settings;
  if (host.endsWith(".")) return [host];
  // Only glibc reads these variables.
  if (["LOCALDOMAIN", "RES_OPTIONS", "HOSTALIASES"].some((it) => it in environment)) return [];
  const last = (pattern: RegExp) => [...resolvConf.matchAll(pattern)].at(-1)?.[1];
  const ndots = Math.min(ndotsMax, Number(last(/^options\b.*[ \t]ndots:(\d+)/gm) ?? 1));
  if (host.split(".").length > ndots) return [host];
  const search = last(/^(?:search|domain)[ \t]+(\S.*)/gm);
  // Only glibc falls back to the domain of the machine's own name.
  if (search === undefined && hostname.includes(".")) return [];
  const completed = wordsIn(search ?? "").map((domain) => `${host}.${domain.replace(/^\./, "")}`);
  return host.includes(".") ? [...completed, host] : completed;
}

function wordsIn(text: string): readonly string[] {
  return text.match(/\S+/g) ?? [];
}
