import {
  accountsName,
  admitsAll,
  authenticationIn,
  isWithin,
  joinPath,
  type Tree,
} from "@meridian/tree";
import type { Backend, BackendConnection, BackendNode } from "../backend.ts";
import { OwnNodes } from "../own-nodes.ts";
import type { LinkContext } from "./link-context.ts";

/**
 * Guards the data of a backend that joins a root. A backend that has joined before is not checked
 * again, so that it keeps serving.
 * @throws {Error} if its data would become public or be overwritten, and no setting accepts that.
 */
export async function admit(context: LinkContext, connection: BackendConnection): Promise<void> {
  const { backend, root, regionLog } = context;
  const isFirst = !root.isRecorded && backend === root.plan.backends[0];
  const keepsData = root.plan.guards.get(backend.name)?.keepsData === true && !isFirst;
  const isOpen = isExposed(context);
  if ((!isOpen && !keepsData) || (await hasJoined(context, connection))) return;
  if (isOpen) {
    throw new Error(
      `it needs credentials, but ${backend.root} is open to every client: use a private store, ` +
        "run `etcdctl auth enable` at the door, or give the backend `acceptOpen: true`",
    );
  }
  const own = new OwnNodes(() => regionLog.tree, backend, { root: root.plan.name, store: "" });
  const other = await findNode(context, (node) => hasOtherData(own, node));
  if (other === undefined) return;
  throw new Error(
    `it joins as a standby, which would overwrite its data, such as ${other.path}: ` +
      "give it an empty prefix, or `overwrite: true`",
  );
}

/** Whether a backend admits only some clients, and its root all, without a setting that says so. */
export function isExposed({ backend, root, regionLog }: LinkContext): boolean {
  const needsClosedRoot = root.plan.guards.get(backend.name)?.needsClosedRoot === true;
  return needsClosedRoot && !isClosed(regionLog.tree, backend);
}

function isClosed(tree: Tree, { root, top }: Backend): boolean {
  const store = tree.stores.records.find((it) => isWithin(top, it.root));
  if (store !== undefined && !admitsAll(store)) return true;
  const accounts = tree.get(joinPath(store?.root ?? root, accountsName));
  return accounts !== undefined && authenticationIn(accounts.data) === "root";
}

async function hasJoined(context: LinkContext, connection: BackendConnection): Promise<boolean> {
  const { backend, root, regionLog, guard } = context;
  if (root.isRecorded && root.record.authority === backend.name) return true;
  const { note } = (await guard(connection.readNote())) ?? {};
  if (note?.cluster !== regionLog.member.cluster) return false;
  // The log has no record after a restore, or if an earlier release wrote the note. Otherwise a
  // note without a record is that of another root.
  const isOlder = note.incarnation !== regionLog.member.incarnation || note.store === undefined;
  return root.isRecorded || isOlder;
}

function hasOtherData(own: OwnNodes, { path, data }: BackendNode): boolean {
  const isEmptyRoot = path === own.backend.top && data.byteLength === 0;
  if (isEmptyRoot || !own.backend.holds(path)) return false;
  const present = own.at(path);
  return present === undefined || Buffer.compare(present.data, data) !== 0;
}

/** Reads a backend over a connection of its own, since one delivers each node only once. */
async function findNode(
  { backend, guard }: LinkContext,
  isWanted: (node: BackendNode) => boolean,
): Promise<BackendNode | undefined> {
  const { promise: lost, reject: onLost } = Promise.withResolvers<never>();
  lost.catch(() => undefined);
  const connecting = backend.connect({ onChanged: () => undefined, onLost });
  const search = async (): Promise<BackendNode | undefined> => {
    for await (const nodes of (await connecting).readAll()) {
      const found = nodes.find(isWanted);
      if (found !== undefined) return found;
    }
    return undefined;
  };
  try {
    return await guard(Promise.race([lost, search()]));
  } catch (error) {
    // The region creates a missing chroot itself.
    if ((error as Error).message.startsWith("there is no node")) return undefined;
    throw error;
  } finally {
    connecting.then((connection) => connection.close()).catch(() => undefined);
  }
}
