import { hasCode } from "@meridian/wire";
import { accountsName } from "@meridian/zones";
import { failUnsent } from "../connection/request-error.ts";
import type { MultiOperation, ReadOptions, VersionOptions } from "../options.ts";
import type { PlainList, PlainTree } from "./plain-tree.ts";
import type { Stat } from "./receipt.ts";
import { MultiError } from "./result.ts";

/**
 * Maximum number of deletions in a multi. One additional operation checks the version of the
 * subtree's root.
 */
const portionMax = 127;
/** Maximum number of children per page. */
const pageMax = 1_000;
/** Maximum number of restarts when other clients keep changing the subtree. */
const roundsMax = 100;

type Client<Receipt = unknown> = Pick<PlainTree<Receipt>, "children" | "multi">;

/**
 * Deletes a node and everything below it: in one transaction for up to 127 nodes, otherwise in
 * batches, children before their parents. On error, the remaining nodes are left in place. Returns
 * the receipt of the last batch.
 * @throws {MeridianError} NO_NODE when the node does not exist; BAD_VERSION when the node does not
 * have the expected version; NOT_EMPTY when other clients create nodes as fast as they are deleted.
 */
export async function deleteSubtree<Receipt>(
  client: Client<Receipt>,
  path: string,
  options: VersionOptions,
  consistency: ReadOptions["consistency"],
): Promise<Receipt> {
  const { version, ...how } = options;
  const check: MultiOperation = { kind: "check", path, version };
  let portion: string[] = [];
  let isBegun = false;
  const flush = async (): Promise<Receipt> => {
    if (!isBegun && portion.at(-1) !== path) await checkDeletable(client, check, how);
    isBegun = true;
    const parts = portion.map((each): MultiOperation => ({ kind: "delete", path: each }));
    portion = [];
    return (await client.multi([check, ...parts], how)).receipt;
  };
  for (let round = 1; ; round += 1) {
    try {
      for await (const each of subtree(client, path, { ...how, consistency })) {
        if (portion.length === portionMax) await flush();
        portion.push(each);
      }
      return await flush();
    } catch (error) {
      if (!wasOvertaken(error) || round === roundsMax) throw error;
      portion = [];
    }
  }
}

/**
 * Throws if a node could not be deleted even without children, as the root of a store or a zone.
 * The check after the deletion fails, so this never changes anything.
 */
async function checkDeletable(
  client: Client,
  check: MultiOperation,
  how: Omit<VersionOptions, "version">,
): Promise<void> {
  try {
    await client.multi([check, { kind: "delete", path: check.path }, check], how);
  } catch (error) {
    if (!wasOvertaken(error)) failUnsent(error);
  }
}

/** Whether other clients changed the subtree after it was listed. */
function wasOvertaken(error: unknown): boolean {
  if (!(error instanceof MultiError) || error.failedAt === 0) return false;
  return error.code === "NO_NODE" || error.code === "NOT_EMPTY";
}

/**
 * Yields the paths at and below a node, children before their parents. The accounts of an etcd root
 * come after its keys, which they guard.
 */
async function* subtree(
  client: Client,
  path: string,
  how: ReadOptions,
): AsyncGenerator<string, void> {
  let accounts: Iterable<string> | AsyncIterable<string> = [];
  let isKept = true;
  for (let after: string | undefined = ""; after !== undefined;) {
    const wanted = { ...how, withStats: true, limit: pageMax, startAfter: after };
    const page: PlainList = await client.children(path, wanted);
    if (after === "") isKept = how.consistency === "strict" || !isImplied(page.stat);
    for (const { name, stat } of page.children) {
      const below = `${path}/${name}`;
      const hasChildren = (stat?.numChildren ?? 0) > 0;
      if (name === accountsName)
        accounts = hasChildren ? subtreeIfAny(client, below, how) : [below];
      else if (hasChildren) yield* subtreeIfAny(client, below, how);
      else yield below;
    }
    after = page.more ? page.children.at(-1)?.name : undefined;
  }
  yield* accounts;
  if (isKept) yield path;
}

/** Whether a node of an eventual zone exists only for its children, and goes with the last one. */
function isImplied(stat: Stat | undefined): boolean {
  return stat?.czxid === 0 && stat.mzxid === 0 && stat.numChildren > 0;
}

/** Like `subtree`, but empty if another client has deleted the node in the meantime. */
async function* subtreeIfAny(
  client: Client,
  path: string,
  how: ReadOptions,
): AsyncGenerator<string, void> {
  try {
    yield* subtree(client, path, how);
  } catch (error) {
    if (!hasCode(error, "NO_NODE")) throw error;
  }
}
