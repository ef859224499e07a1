import { isIP, isIPv4 } from "node:net";

import { InputError } from "@meridian/input";
import ipaddr from "ipaddr.js";

/** Maps a caller's IP address to a region. */
export interface Networks {
  /** The regions that the networks map to. */
  readonly regions: readonly string[];
  find(address: string): Whereabouts;
}

/** The region of an address, and the range of addresses that share the result. */
interface Whereabouts {
  /** The region of the longest matching network, if any. */
  readonly region: string | undefined;
  /**
   * The shortest prefix of the address within which no other network matches. Suppose that
   * 10.0.0.0/8 and 10.1.0.0/16 are mapped. The scope of 10.2.0.1 is then /15: with /8, a resolver
   * would reuse the answer for 10.1.0.0/16. RFC 7871, section 7.2.1.
   */
  readonly scopeBits: number;
}

/**
 * Parses mappings such as `10.1.0.0/16=eu-west`. The longest matching prefix wins.
 * @throws {InputError} for an invalid mapping.
 */
export function networksOf(words: readonly string[]): Networks {
  const networks = words.map(read).toSorted((a, b) => b.prefixBits - a.prefixBits);
  return {
    regions: networks.map(({ region }) => region),
    find(address) {
      if (isIP(address) === 0) return { region: undefined, scopeBits: 0 };
      const number = numberOf(address);
      let scopeBits = 0;
      let region: string | undefined;
      for (const network of networks) {
        const shared = sharedBits(number, network.number);
        // The first bit after the common prefix distinguishes the address from a network.
        scopeBits = Math.max(scopeBits, Math.min(shared + 1, network.prefixBits));
        if (shared < network.prefixBits) continue;
        region = network.region;
        break;
      }
      return { region, scopeBits: Math.max(0, scopeBits - offsetBits(address)) };
    },
  };
}

/** A network in the IPv6 address space, where IPv4 is mapped to ::ffff:0:0/96. */
interface Network {
  readonly number: bigint;
  readonly prefixBits: number;
  readonly region: string;
}

const addressBits = 128;
const form = "a network and its region, such as 10.1.0.0/16=eu-west";

function read(word: string): Network {
  const [, address = "", length = "", region = ""] = /^([^/=]+)\/(\d+)=(\S+)$/.exec(word) ?? [];
  const prefixBits = offsetBits(address) + Number(length);
  if (isIP(address) === 0 || prefixBits > addressBits) {
    throw new InputError(`--network must be ${form}; found "${word}"`);
  }
  return { number: numberOf(address), prefixBits, region };
}

function offsetBits(address: string): number {
  return isIPv4(address) ? 96 : 0;
}

function numberOf(address: string): bigint {
  const text = isIPv4(address) ? `::ffff:${address}` : address.replace(/%.*/, "");
  return BigInt(`0x${Buffer.from(ipaddr.IPv6.parse(text).toByteArray()).toString("hex")}`);
}

/** The number of leading bits that two addresses have in common. */
function sharedBits(a: bigint, b: bigint): number {
  return a === b ? addressBits : addressBits - (a ^ b).toString(2).length;
}
