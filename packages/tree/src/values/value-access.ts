import { isWithin, parentOf } from "@meridian/zones";
import { refuseByRules } from "../access/access-check.ts";
import { systemPath, type Verb, verbFor } from "../access/access-table.ts";
import { refuseRevoker } from "../access/revocations.ts";
import type { Failure } from "../failure.ts";
import { keyAt } from "../keys/key-path.ts";
import { directoryOf, hasKey, type KeyRange } from "../keys/key-range.ts";
import { visitKeys } from "../keys/key-walk.ts";
import { permission, permits } from "../nodes/access-list.ts";
import { refuseIssuer } from "../nodes/node-writer.ts";
import type { Znode } from "../nodes/znode.ts";
import type { State } from "../state.ts";
import type { ValueOperation } from "./operation.ts";
import { hasValue } from "./value.ts";

/** A step of a key-value write, as far as access depends on it. */
export type ValueTarget =
  | { readonly kind: "put"; readonly path: string; readonly owner?: number | undefined }
  | Exclude<ValueOperation, { kind: "put" }>;

/** The most nodes that each of the two walks of `mayHideKeys` visits. */
const examinedMax = 10_000;

/** Returns a refusal if the access rules or an access control list deny a caller a step. */
export function refuseStep(
  state: State,
  identities: readonly string[],
  step: ValueTarget,
): Failure | undefined {
  if (step.kind === "put") {
    // Giving a persistent value an owner schedules its deletion.
    const isDoomed = (step.owner ?? 0) !== 0 && isPersistentValue(state.nodes.get(step.path));
    return (
      refusePut(state, identities, step.path) ??
      (isDoomed ? refuseStep(state, identities, { kind: "clear", path: step.path }) : undefined)
    );
  }
  if (step.kind === "clear") {
    const node = state.nodes.get(step.path);
    return (
      refuseVerb(state, identities, "delete", step.path) ??
      (node && hasValue(node) ? refuseRemoval(identities, node) : undefined)
    );
  }
  if (step.kind !== "clear-keys") return undefined;
  const directory = directoryOf(step.root, step.range);
  let refusal = refuseVerb(state, identities, "delete", directory);
  // A range that covers the platform's own tables can delete them.
  if (isWithin(systemPath, directory)) {
    refusal ??= refuseVerb(state, identities, "admin", directory);
  }
  if (refusal !== undefined || !state.nodes.isGuardedAt(step.root)) return refusal;
  visitKeys(state.nodes, step.root, step.range, (_key, node) => {
    refusal = refuseRemoval(identities, node);
    return refusal === undefined;
  });
  return refusal;
}

/**
 * Whether a range has a key that not every caller may read. It also counts as having one if both
 * its keys and the hidden nodes of its directory are too many to examine in one step.
 */
export function mayHideKeys({ nodes }: State, root: string, range: KeyRange): boolean {
  let left = examinedMax;
  const isOutside = (node: Znode): boolean => {
    const key = node.path === root || !hasValue(node) ? undefined : keyAt(root, node.path);
    return key === undefined || !hasKey(range, key);
  };
  if (nodes.visitHidden(directoryOf(root, range), (it) => (left -= 1) >= 0 && isOutside(it)))
    return false;
  if (left >= 0) return true;
  let isShown = true;
  left = examinedMax;
  visitKeys(nodes, root, range, (_key, { acl }) => {
    return (isShown = (left -= 1) >= 0 && permits(acl, permission.read, []));
  });
  return !isShown;
}

function isPersistentValue(node: Znode | undefined): boolean {
  return node !== undefined && hasValue(node) && node.owner === undefined;
}

/** A put creates or changes, so it needs both verbs. */
function refusePut(state: State, identities: readonly string[], path: string): Failure | undefined {
  const refusal =
    refuseVerb(state, identities, "write", path) ?? refuseVerb(state, identities, "create", path);
  if (refusal !== undefined || !state.nodes.isGuarded) return refusal;
  let nearest = path;
  while (nearest !== "/" && state.nodes.get(nearest) === undefined) nearest = parentOf(nearest);
  const wanted = nearest === path ? permission.write : permission.create;
  return refuseIssuer({ session: 0, identities }, state.nodes.get(nearest), wanted);
}

/** As in ZooKeeper, the parent's list governs a deletion. A hidden value cannot be deleted. */
function refuseRemoval(identities: readonly string[], node: Znode): Failure | undefined {
  const issuer = { session: 0, identities };
  return (
    refuseIssuer(issuer, node, permission.read) ??
    refuseIssuer(issuer, node.parent, permission.delete)
  );
}

function refuseVerb(
  { rules }: State,
  identities: readonly string[],
  verb: Verb,
  path: string,
): Failure | undefined {
  return (
    (rules && refuseByRules(rules, identities, verbFor(path, verb), path)) ??
    refuseRevoker(identities, verb, path)
  );
}
