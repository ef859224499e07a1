import { BlockList, isIP } from "node:net";

import { InputError } from "@meridian/input";

/** Maps a caller's IP address to a region. */
export interface Networks {
  /** Returns the region and prefix length of the longest matching network, if any. */
  find(address: string): { readonly region: string; readonly prefix: number } | undefined;
}

const form = "a network and its region, such as 10.1.0.0/16=eu-west";

/**
 * Parses mappings such as `10.1.0.0/16=eu-west`. The longest matching prefix wins.
 * @throws {InputError} for an invalid mapping.
 */
export function networksOf(words: readonly string[]): Networks {
  const networks = words.map(read).toSorted((a, b) => b.prefix - a.prefix);
  return {
    find(address) {
      const family = familyOf(address);
      if (family === undefined) return undefined;
      return networks.find(({ list }) => list.check(address, family));
    },
  };
}

function read(word: string): {
  readonly list: BlockList;
  readonly region: string;
  readonly prefix: number;
} {
  const [, network = "", length = "", region = ""] = /^([^/=]+)\/(\d+)=(\S+)$/.exec(word) ?? [];
  const family = familyOf(network);
  const prefix = Number(length);
  if (family === undefined || prefix > (family === "ipv4" ? 32 : 128)) {
    throw new InputError(`--network is ${form}; found "${word}"`);
  }
  const list = new BlockList();
  list.addSubnet(network, prefix, family);
  return { list, region, prefix };
}

function familyOf(address: string): "ipv4" | "ipv6" | undefined {
  const version = isIP(address);
  if (version === 0) return undefined;
  return version === 4 ? "ipv4" : "ipv6";
}
