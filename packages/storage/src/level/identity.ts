import { resolve } from "node:path";
import type { ConfigurationCodec } from "@meridian/consensus";
import { DirectoryFiles } from "./files.ts";
import { readMember } from "../member/member.ts";
import type { Identity } from "../storage.ts";

/**
 * Reads the identity of the member in a directory without opening its storage. This is needed
 * because the settings do not include the incarnation. Returns undefined if there is no member.
 * @throws {StorageError} CORRUPT, IO.
 */
export async function levelIdentity(
  directory: string,
  codec: ConfigurationCodec,
): Promise<Identity | undefined> {
  const files = new DirectoryFiles(resolve(directory));
  const found = await readMember(files, codec, () => "");
  return found?.member.retired === false ? found.member.identity : undefined;
}
