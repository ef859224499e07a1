import type {
  NodeRecord,
  RestoredNode,
  RestoreResult,
  RestoringClient,
  Surroundings,
} from "@meridian/backup";
import { type AccessEntry, draftRequest, type Meridian, MeridianError } from "@meridian/client";
import { hasCode } from "@meridian/input";
import { accessPath, parentOf, permission, permits } from "@meridian/tree";

import { forEachInFlight } from "./in-flight.ts";
import { guardedAncestors } from "./restore/ancestors.ts";
import { closingRoots } from "./restore/authentication.ts";
import { atPresentHomes } from "./restore/homes.ts";
import { withoutOutgrownCounters } from "./restore/later-shares.ts";
import { withAcceptedEntries } from "./restore/refused-entries.ts";
import { isBookkeeping, keptLists, keptRules, withStoreQuotas } from "./restore/rules.ts";
import type { Unrestored } from "./restore/table.ts";
import { keepingRootsUnset } from "./restore/unset-roots.ts";
import { restoreZones } from "./restore/zones.ts";

export {
  anotherStore,
  isSameStore,
  mayReplace,
  type RestoredStore,
  StoreRestores,
  visibleStores,
} from "./restore/stores.ts";
export { refuseOpening } from "./restore/openings.ts";
export { refuseOpenedKeys, refuseProtectedTarget } from "./target-guards.ts";

/** The client methods needed to set access control lists. */
type GuardingClient = Pick<Meridian, "exists" | "session">;

/** Options for `restoreGuarded`. */
export interface GuardedOptions {
  /** Additional writes, which run before the parents' access control lists are set. */
  readonly more?: () => Promise<void>;
  /** See `restoreNodes`. */
  readonly gaps?: number;
  /** The nodes that the zone table has created, without their lists. */
  readonly roots?: readonly string[];
  /** Whether a new parent that its list hides is hidden while it gets its children, too. */
  readonly hidesParents?: boolean;
}

/**
 * Writes nodes into a running platform. The access control lists of parent nodes are set last,
 * after `more`, because they may prevent this client from writing the children.
 */
export async function restoreGuarded(
  meridian: RestoringClient & GuardingClient,
  nodes: readonly RestoredNode[],
  onProgress: (done: number) => void,
  { more, gaps, roots = [], hidesParents = false }: GuardedOptions = {},
): Promise<RestoreResult> {
  const { exactOf, restoreNodes } = await import("@meridian/backup");
  const open = withoutParentLists(nodes, roots, hidesParents);
  const result = await restoreNodes(seeingNodes(meridian), open.nodes, onProgress, gaps);
  await more?.();
  const createdMs = new Map(
    nodes.filter((it) => open.lists.has(it.path)).map((it) => [it.path, exactOf(it).stat?.ctimeMs]),
  );
  const refused = await setParentLists(meridian, open.lists, createdMs);
  return { ...result, refused: [...result.refused, ...refused] };
}

/** The part of a backup to restore. */
interface ChosenNodes {
  readonly nodes: readonly NodeRecord[];
  /** The backup's zone table, if it has one. */
  readonly table: NodeRecord | undefined;
  /** The path that the operator has asked for. */
  readonly path?: string;
  /** What protected the nodes; see `savedSurroundings`. */
  readonly surroundings?: readonly Surroundings[];
  /** Whether the data may be written without its access rules. */
  readonly acceptOpen?: boolean | undefined;
  /** Waits until all regions enforce the access rules that the restore has brought back. */
  readonly awaitRules?: () => Promise<void>;
}

/**
 * Writes a backup's nodes to a running platform, each under its original zone. `kept` lists the
 * access rules and fencing tokens that have changed since the backup, and stay. The caller leaves
 * out the nodes that `StoreRestores` claims.
 */
export async function restoreBackup(
  meridian: Meridian,
  { nodes, table, path, surroundings = [], ...choices }: ChosenNodes,
  onProgress: (done: number) => void,
  gaps: number,
): Promise<RestoreResult & Unrestored & { readonly kept: readonly string[] }> {
  const homes = await atPresentHomes(meridian, nodes);
  const zones = await restoreZones(meridian, homes.nodes, table, surroundings);
  const { kept, refused } = await keptRules(meridian, zones.nodes, path);
  const left = new Set([...kept, ...refused.map((it) => it.path)]);
  const data = zones.nodes.filter((node) => !isBookkeeping(node));
  const values = await keepingRootsUnset(
    meridian,
    data.filter((node) => !left.has(node.path)),
  );
  const counters = await withoutOutgrownCounters(meridian, values.nodes);
  const others = await withStoreQuotas(meridian, counters.nodes);
  const accepted = await withAcceptedEntries(meridian, others);
  const rules = await restoreRulesFirst(meridian, accepted.nodes, choices);
  const closed = await closingRoots(meridian, rules.nodes);
  const ancestors = await guardedAncestors(meridian, closed, surroundings);
  const rest = await restoreGuarded(meridian, [...ancestors, ...closed], onProgress, {
    gaps,
    roots: [...zones.roots, ...ancestors.map((it) => it.path)],
    hidesParents: true,
  });
  return {
    ...rest,
    created: rules.created + rest.created,
    changed: zones.changed + rules.changed + rest.changed,
    unchanged:
      zones.unchanged + rules.unchanged + rest.unchanged + zones.nodes.length - data.length,
    refused: [
      ...[homes, zones, { refused }, values, counters].flatMap((it) => it.refused),
      ...rest.refused.map(withAclRemedy),
    ],
    kept,
    unrestored: [
      ...zones.unrestored,
      ...homes.unrestored,
      ...accepted.unrestored,
      ...(await keptLists(meridian, others)),
    ],
  };
}

/**
 * Restores the access rules ahead of the nodes that they protect, and returns those nodes.
 * @throws {MeridianError} PERMISSION_DENIED if the rules are refused.
 */
async function restoreRulesFirst(
  meridian: Meridian,
  all: readonly NodeRecord[],
  { acceptOpen, awaitRules }: Pick<ChosenNodes, "acceptOpen" | "awaitRules">,
): Promise<Omit<RestoreResult, "refused" | "skipped"> & Pick<ChosenNodes, "nodes">> {
  const rules = all.find(({ path }) => path === accessPath);
  if (rules === undefined || all.length === 1 || acceptOpen === true)
    return { created: 0, changed: 0, unchanged: 0, nodes: all };
  const { refused, ...counts } = await restoreGuarded(meridian, [rules], () => {});
  if (refused[0] !== undefined) {
    const message = `no data was restored, as its access rules are refused: ${refused[0].reason}`;
    throw new MeridianError("PERMISSION_DENIED", `${message}; to do without, add --accept-open`);
  }
  const { exactOf } = await import("@meridian/backup");
  const { stat } = await meridian.exists(accessPath, { consistency: "strict" });
  // An earlier run of this restore may have written them.
  if (stat?.mtimeMs !== exactOf(rules).stat?.mtimeMs) await awaitRules?.();
  return { ...counts, nodes: all.filter((it) => it !== rules) };
}

/** Meridian's clients count as world:anyone, so no certificate gets an admin past an ACL. */
function withAclRemedy({ path, reason }: Refused): Refused {
  if (!reason.includes("access control list")) return { path, reason };
  const remedy = "have its owner add world:anyone:cw to it, restore again, and remove that entry";
  return { path, reason: `${reason}; ${remedy}` };
}

type Refused = RestoreResult["refused"][number];

/** What a restore needs of a parent until it sets the parent's own list. */
const filling = {
  scheme: "world",
  id: "anyone",
  permissions: permission.write | permission.create | permission.delete | permission.admin,
};

/**
 * Splits off the access control lists of parent nodes, which might prevent the importer from
 * creating children. Leaf nodes keep theirs, so their data is never unprotected.
 */
function withoutParentLists(
  nodes: readonly RestoredNode[],
  roots: readonly string[],
  hidesParents: boolean,
): {
  readonly nodes: readonly RestoredNode[];
  readonly lists: ReadonlyMap<string, readonly AccessEntry[]>;
} {
  const parents = new Set(nodes.map(({ path }) => parentOf(path)));
  for (const root of roots) parents.add(root);
  const lists = new Map<string, readonly AccessEntry[]>();
  const open = nodes.map((node) => {
    const { access, ...others } = node;
    // Skip the root, because its list would apply to the whole platform.
    if (access === undefined || node.path === "/" || !parents.has(node.path)) return node;
    lists.set(node.path, access);
    const isHidden = hidesParents && !permits(access, permission.read, []);
    return {
      ...others,
      laterAccess: access,
      ...(isHidden && { interimAccess: [...access, filling] }),
    };
  });
  return { nodes: open, lists };
}

/**
 * Sets access control lists, skipping nodes whose list was already changed, for example by an
 * earlier import, and those that still have it since `createdMs`. Returns the failures.
 */
async function setParentLists(
  meridian: GuardingClient,
  lists: ReadonlyMap<string, readonly AccessEntry[]>,
  createdMs: ReadonlyMap<string, number | undefined>,
): Promise<RestoreResult["refused"]> {
  const refused: { path: string; reason: string }[] = [];
  await forEachInFlight(lists, async ([path, entries]) => {
    await setList(meridian, path, entries, createdMs.get(path)).catch((error: unknown) => {
      if (!hasCode(error, "PERMISSION_DENIED") && !hasCode(error, "UNSUPPORTED")) throw error;
      refused.push({ path, reason: (error as Error).message });
    });
  });
  return refused;
}

async function setList(
  meridian: GuardingClient,
  path: string,
  entries: readonly AccessEntry[],
  createdMs: number | undefined,
): Promise<void> {
  const { stat, receipt } = await meridian.exists(path, { consistency: "strict" });
  if (stat?.aversion !== 0 || (stat.czxid !== 0 && stat.ctimeMs === createdMs)) return;
  const session = meridian.session(receipt.position.cluster);
  const request = draftRequest();
  request.setAccess = { path, access: { entries }, version: 0 };
  await new Promise<void>((resolve, reject) => {
    session.submit(request, (error) => (error === undefined ? resolve() : reject(error)));
  });
}

/**
 * Wraps a client so that `create` fails with NODE_EXISTS for an existing node, even if the client
 * may not create it. Otherwise a repeated import would fail on nodes that need no change.
 */
function seeingNodes(meridian: RestoringClient): RestoringClient {
  return {
    exists: (...args) => meridian.exists(...args),
    get: (...args) => meridian.get(...args),
    set: (...args) => meridian.set(...args),
    multi: (...args) => meridian.multi(...args),
    create: async (path, data, options) => {
      try {
        return await meridian.create(path, data, options);
      } catch (error) {
        if (!hasCode(error, "PERMISSION_DENIED")) throw error;
        const { exists } = await meridian.exists(path, { consistency: "strict" });
        throw exists ? new MeridianError("NODE_EXISTS", `${path} already exists`) : error;
      }
    },
  };
}
