import { readFileSync } from "node:fs";

import { decodeText, InputError } from "@meridian/input";
import { Cipher } from "@meridian/storage";

import type { NodeConfig } from "../config/node-config.ts";

/**
 * Loads the cipher for a node's data, or returns undefined if encryption is off.
 * @throws {InputError} if the key file cannot be used.
 */
export async function cipherOf({ node, encryption }: NodeConfig): Promise<Cipher | undefined> {
  if (encryption === undefined) return undefined;
  const { parseKeys } = await import("@meridian/backup");
  try {
    return new Cipher(parseKeys(decodeText(readFileSync(encryption.keys))));
  } catch (error) {
    const advice = "`meridian certs key FILE` makes such a file";
    const what = `encryption.keys: ${encryption.keys}: ${(error as Error).message}`;
    throw new InputError(`${node}: ${what}; ${advice}`);
  }
}
