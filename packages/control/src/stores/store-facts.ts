import { grantsName, guestMarks, isWithin, type Session, shownAt, type Tree } from "@meridian/tree";
import type { IStoreFacts, IStoreFactsRequest } from "@meridian/wire";

/** Measures the store at a root, in the tree of the cluster that serves it. */
export function storeFacts(tree: Tree, { root, withPaths }: IStoreFactsRequest): IStoreFacts {
  const grants = `${root}/${grantsName}`;
  const owners = [...tree.sessions()].flatMap((session) => {
    const paths = [...session.ephemerals].filter(
      (path) => isWithin(path, root) && !isWithin(path, grants),
    );
    return paths.length > 0 || isOf(session, root) ? { session: session.id, paths } : [];
  });
  const { nodes, bytes } = tree.stores.sizeOf(root);
  const incoming = tree.stores.incoming.get(root);
  const isSwitching = tree.stores.switchingAt(root) !== undefined;
  return {
    isSwitching,
    isTorn: isSwitching && tree.stores.at(root)?.state === "serving",
    incomingNodes: incoming?.nodeCount ?? 0,
    nodes,
    bytes,
    revision: shownAt(tree.jumps, tree.appliedIndex),
    sessions: owners.length,
    ephemerals: owners.reduce((sum, { paths }) => sum + paths.length, 0),
    owners: withPaths ? owners.filter(({ paths }) => paths.length > 0) : [],
    backup: undefined,
  };
}

/** A ZooKeeper session of an earlier release names no store, and counts for each. */
function isOf({ store, secret }: Session, root: string): boolean {
  if (store !== "") return store === root;
  return String.fromCharCode(...secret.subarray(0, 4)) === guestMarks.zookeeper;
}
