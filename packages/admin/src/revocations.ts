import { parseRevocations, type Revocation, revocationsPath } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";

import {
  editTable,
  readTable,
  type TableCallOptions,
  type TableClient,
  type TableNode,
} from "./table-node.ts";

/**
 * Returns the platform's deny list, oldest entry first. Rejects with the same errors as
 * `Meridian.get`.
 */
export async function revocations(
  client: TableClient,
  options: TableCallOptions = {},
): Promise<readonly Revocation[]> {
  return listIn(await readTable(client, revocationsPath, options));
}

/**
 * The entry for a revocation that has passed the checks of `lockout.ts`, or is forced. The tree
 * demands force for any node identity, also for one that no node has.
 */
export function revocationOf(asked: {
  readonly target: string;
  readonly atMs: number;
  readonly reason: string | undefined;
  readonly force: boolean | undefined;
}): Revocation {
  const { target, atMs, reason, force } = asked;
  const isForced = force === true || target.split("/")[4] === "node";
  return {
    target,
    atMs,
    ...(reason !== undefined && { reason }),
    ...(isForced && { forced: true }),
  };
}

/**
 * Adds an entry to the deny list and returns the list. An existing entry for the same target is
 * left unchanged.
 * @throws {MeridianError} BAD_ARGUMENTS if the entry is not valid, or names the caller's or a
 * node's identity and is not forced; PERMISSION_DENIED if the caller lacks the admin role;
 * otherwise the same errors as `Meridian.set`.
 */
export function revokeCertificate(
  client: TableClient,
  entry: Revocation,
  options: TableCallOptions = {},
): Promise<readonly Revocation[]> {
  return editTable(client, revocationsPath, options, (node) => {
    const list = listIn(node);
    return list.some(({ target }) => target === entry.target) ? list : [...list, entry];
  });
}

/**
 * Removes an entry from the deny list and returns the list. Rejects with the same errors as
 * `revokeCertificate`, and also with NO_NODE if the list has no such entry.
 */
export function reinstateCertificate(
  client: TableClient,
  target: string,
  options: TableCallOptions = {},
): Promise<readonly Revocation[]> {
  return editTable(client, revocationsPath, options, (node) => {
    const list = listIn(node);
    const others = list.filter((entry) => entry.target !== target);
    if (others.length < list.length) return others;
    const message = `${target} is not revoked; \`meridian certs revoked\` lists the entries`;
    throw new MeridianError("NO_NODE", message);
  });
}

function listIn(node: TableNode | undefined): readonly Revocation[] {
  const list = node === undefined ? [] : parseRevocations(node.data);
  if (typeof list !== "string") return list;
  throw new MeridianError("UNSUPPORTED", `this release cannot read ${revocationsPath}: ${list}`);
}
