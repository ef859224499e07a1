import { decodeText, InputError, readWholeFile } from "@meridian/input";
import { Cipher } from "@meridian/storage";
import type { Services } from "@meridian/transport";

import type { NodeConfig } from "../config/node-config.ts";

/**
 * Loads the cipher for a node's data, or returns undefined if encryption is off.
 * @throws {InputError} if the key file cannot be used.
 */
export async function cipherOf({ node, encryption }: NodeConfig): Promise<Cipher | undefined> {
  if (encryption === undefined) return undefined;
  const { parseKeys } = await import("@meridian/backup");
  try {
    return new Cipher(parseKeys(decodeText(readWholeFile(encryption.keys))));
  } catch (error) {
    const advice = "create one with `meridian certs key FILE`";
    const what = `encryption.keys: ${encryption.keys}: ${(error as Error).message}`;
    throw new InputError(`${node}: ${what}; ${advice}`);
  }
}

/** Extends a node's status to report whether its data is encrypted. */
export function withEncryption(services: Services, { encryption }: NodeConfig): Services {
  const { admin } = services;
  if (admin === undefined || encryption === undefined) return services;
  const status: typeof admin.status = async (caller) => {
    return { ...(await admin.status(caller)), encrypted: true };
  };
  return { ...services, admin: { ...admin, status } };
}
