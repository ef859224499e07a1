import { blocked, hasCode, MeridianError, unlessMissing } from "@meridian/wire";
import { readable } from "../../operations/child-list.ts";
import type { PlainTree } from "../../operations/plain-tree.ts";
import type { Stat } from "../../operations/receipt.ts";
import type { MultiOperation } from "../../options.ts";
import type { OperationOptions } from "../../routing/router.ts";
import type { HomesContext } from "./homes-context.ts";
import type { Whereabouts } from "./home-entry.ts";

/**
 * Maximum number of nodes that one transaction creates at the new home, in addition to the check
 * operation.
 */
const portionMax = 100;
const portionBytesMax = 512 * 1024;

/**
 * Refuses an entity that a copy of its values would rob of a protection or a lifetime. Unless
 * the move `isBegun`, also refuses a mover that could not take it back.
 * @throws {MeridianError} RESIDENCY_DENIED, BAD_ARGUMENTS or PERMISSION_DENIED.
 */
export async function checkMovable(
  { router, client, countBound }: HomesContext,
  from: Whereabouts,
  to: Whereabouts,
  options: OperationOptions,
  isBegun: boolean = false,
): Promise<void> {
  const path = from.data;
  const old = router.policyOf(path);
  const now = router.policyOf(to.data);
  if (old.residency !== undefined && now.residency === undefined) {
    const message = `${old.prefix} has a residency, and ${now.prefix} has none: give it one first`;
    throw new MeridianError("RESIDENCY_DENIED", message);
  }
  const count = await countBound(path, options).catch((error: unknown) => {
    // Another client has finished the move.
    if (!hasCode(error, "NO_NODE")) throw error;
  });
  const { bound = 0 } = count ?? {};
  if (bound > 0) {
    const found = `${path} has znodes with an ACL, a TTL or a session (${bound})`;
    const message = `${found}, which a move would lose: remove them first`;
    throw blocked(message);
  }
  if (!isBegun) await checkClosable(client, from, options);
}

/** Refuses a mover that may not close the old copy, because it could not take its move back. */
async function checkClosable(
  client: PlainTree,
  { open: path }: Whereabouts,
  options: OperationOptions,
): Promise<void> {
  // No node satisfies both operations, so this writes nothing.
  const trial: readonly MultiOperation[] = [
    { kind: "delete", path },
    { kind: "check", path },
  ];
  await client.multi(trial, options).catch(unlessMissing);
}

/**
 * Copies an entity that is closed for writes to its new home, and opens it for writes there.
 * Several clients may do this concurrently, and each may stop at any point, because they only
 * create nodes, and only until the copy is opened.
 */
export async function transfer(
  context: HomesContext,
  from: Whereabouts,
  to: Whereabouts,
  options: OperationOptions,
): Promise<void> {
  const { client } = context;
  const { exists } = await client.exists(to.open, { ...options, consistency: "strict" });
  if (exists) return;
  // A client that writes the paths directly does not heed the closing.
  await checkMovable(context, from, to, options, true);
  await make(client, [{ kind: "create", path: to.filling, parents: true }], options);
  let portion: MultiOperation[] = [];
  let bytes = 0;
  const flush = async (): Promise<boolean> => {
    const parts = portion;
    portion = [];
    bytes = 0;
    const check = { kind: "check", path: to.filling } as const;
    return await make(client, [check, ...parts], options);
  };
  for await (const { path, data, stat } of nodesOf(client, from.data, "", options)) {
    if (data.byteLength < (stat?.dataLength ?? 0))
      throw new MeridianError("PERMISSION_DENIED", `the mover may not read ${from.data}${path}`);
    // `cversion` counts each deleted child twice. The others use their numbers up again.
    const sequenceStart = stat && Math.max(0, Math.ceil((stat.cversion - stat.numChildren) / 2));
    const numbers = { sequenceStart, versionStart: stat?.version };
    portion.push({ kind: "create", path: `${to.data}${path}`, data, ...numbers });
    bytes += data.byteLength + path.length;
    const isFull = portion.length === portionMax || bytes > portionBytesMax;
    // Another client may already have opened the copy.
    if (isFull && !(await flush())) return;
  }
  if (!(await flush())) return;
  const opening: readonly MultiOperation[] = [
    { kind: "delete", path: to.filling },
    { kind: "create", path: to.open },
  ];
  await make(client, opening, options);
}

/**
 * Creates nodes, skipping those that another client has created. Returns false if the copy is
 * already open for writes.
 */
async function make(
  client: PlainTree,
  parts: readonly MultiOperation[],
  options: OperationOptions,
): Promise<boolean> {
  try {
    await client.multi(parts, options);
    return true;
  } catch (error) {
    if (hasCode(error, "NO_NODE")) return false;
    if (!hasCode(error, "NODE_EXISTS")) throw error;
  }
  const [first, ...others] = parts;
  if (first === undefined || others.length === 0) return true;
  if (first.kind !== "check") return false;
  for (const part of others) {
    if (!(await makeOne(client, [first, part], options))) return false;
  }
  return true;
}

async function makeOne(
  client: PlainTree,
  parts: readonly MultiOperation[],
  options: OperationOptions,
): Promise<boolean> {
  try {
    await client.multi(parts, options);
    return true;
  } catch (error) {
    if (hasCode(error, "NODE_EXISTS")) return true;
    if (hasCode(error, "NO_NODE")) return false;
    throw error;
  }
}

/** Lists a subtree, parents first, with paths relative to its root. */
async function* nodesOf(
  client: PlainTree,
  root: string,
  path: string,
  options: OperationOptions,
): AsyncGenerator<
  { readonly path: string; readonly data: Uint8Array; readonly stat: Stat | undefined },
  void
> {
  const strict = { ...options, consistency: "strict" } as const;
  if (path === "") {
    const { data, stat } = await client.get(root, strict);
    yield { path, data, stat };
  }
  const how = { ...strict, withData: true, withStats: true };
  const list = await client.children(`${root}${path}`, how);
  for (const { name, data = new Uint8Array(0), stat } of readable(`${root}${path}`, list)) {
    const below = `${path}/${name}`;
    yield { path: below, data, stat };
    if ((stat?.numChildren ?? 0) > 0) yield* nodesOf(client, root, below, options);
  }
}
