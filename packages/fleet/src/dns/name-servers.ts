import { isIP } from "node:net";
import { hostname } from "node:os";

import { InputError } from "@meridian/input";
import { shell } from "@meridian/zones";

import { parseDomainName } from "./domain-name.ts";

/** A server that the domain is delegated to: the target of an NS record. */
export interface ZoneServer {
  readonly name: string;
  /** The server's IP addresses if its name is in the domain. Otherwise another zone serves them. */
  readonly addresses: readonly string[];
}

/**
 * Parses name servers such as `ns1.example.net` or `ns1.DOMAIN=10.0.0.5`. If none is given, this
 * server is the only name server. It is named `ns.dns.DOMAIN` if it listens on one IP address, and
 * otherwise after its host.
 * @throws {InputError} for an invalid server.
 */
export function nameServersOf(
  words: readonly string[],
  domain: string,
  listenHost: string,
): readonly ZoneServer[] {
  if (words.length === 0) return [thisServer(domain, listenHost)];
  const servers = new Map<string, readonly string[]>();
  for (const word of words) {
    const { name, addresses } = read(word, domain);
    servers.set(name, [...new Set([...(servers.get(name) ?? []), ...addresses])]);
  }
  return [...servers].map(([name, addresses]) => ({ name, addresses }));
}

function thisServer(domain: string, host: string): ZoneServer {
  if (isIP(host) === 0) return { name: host.toLowerCase(), addresses: [] };
  const isEverywhere = /^[0:.]+$/.test(host);
  if (isEverywhere) return { name: hostname().toLowerCase(), addresses: [] };
  // Use two labels, so that the name cannot collide with a region's.
  return { name: `ns.dns.${domain}`, addresses: [host.replace(/%.*/, "")] };
}

function read(word: string, domain: string): ZoneServer {
  const [text = "", ...addresses] = word.split("=");
  const name = parseDomainName(text);
  const isPlain = addresses.every((address) => isIP(address) !== 0 && !address.includes("%"));
  if (name === undefined || name === domain || addresses.length > 1 || !isPlain) {
    const form = `a host, such as ns1.example.org or ns1.${domain}=10.0.0.5`;
    throw new InputError(`--nameserver must be ${form}; found "${word}"`);
  }
  const isInside = name.endsWith(`.${domain}`);
  if (isInside && addresses.length === 0) {
    throw new InputError(
      shell`--nameserver ${name} is inside ${domain}, so it needs an address: ${name}=IP`,
    );
  }
  if (!isInside && addresses.length > 0) {
    throw new InputError(shell`--nameserver ${name} is outside ${domain}; omit its address`);
  }
  return { name, addresses };
}
