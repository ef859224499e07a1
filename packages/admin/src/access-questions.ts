import {
  AccessRules,
  type AccessTable,
  ancestorsOf,
  type Authentication,
  expandPrefix,
  isSuper,
  parseStores,
  type Permit,
  StoreGuard,
  storesPath,
  unmatchedPath,
  type Verb,
  verbFor,
} from "@meridian/tree";
import { MeridianError } from "@meridian/wire";

import { accessTable } from "./access-rules.ts";
import { authenticationAt } from "./etcd-authentication.ts";
import { readTable, type TableClient } from "./table-node.ts";

/** The result of an access check. */
export interface AccessAnswer {
  readonly permitted: boolean;
  /**
   * The permit that matched. Absent if none matched, no rules exist, or the caller is a superuser.
   */
  readonly by?: Permit | undefined;
  /** Why the action is denied, unless the cause is simply that no rule permits it. */
  readonly denial?: string | undefined;
}

/** An action of a caller with these identities. */
export interface AccessQuestion {
  readonly identities: readonly string[];
  readonly verb: Verb;
  readonly path: string;
}

/** The result of `judgeAccess`. */
export interface AccessVerdict extends AccessAnswer {
  /** Whether the platform has no access rules. */
  readonly isOpen: boolean;
  /** Whether the verdict may lack a store's denial, since its record or users were unreadable. */
  readonly ignoresStores?: boolean;
}

/** One permission that an action needs. */
type Need = Omit<AccessQuestion, "identities">;

/**
 * Checks whether a caller with these identities may perform an action, and reports the matching
 * rule. With a template, the action must be permitted in each of `regions`.
 * @throws {MeridianError} BAD_ARGUMENTS if the path has a wildcard.
 */
export function testAccess(
  table: AccessTable | undefined,
  identities: readonly string[],
  verb: Verb,
  path: string,
  regions: readonly string[] = [],
): AccessAnswer {
  const needs = needsOf({ verb, path }, regions);
  if (table === undefined || isSuper(identities)) return { permitted: true };
  const rules = new AccessRules(table, regions);
  const permits = needs.map((need) => rules.explain(identities, need.verb, need.path));
  const lack = needs[permits.indexOf(undefined)];
  if (lack === undefined) return { permitted: true, by: permits[0] };
  if (lack.verb === verb && lack.path === path) return { permitted: false };
  const use = lack.verb === verb ? "" : `, which ${verb} needs`;
  return { permitted: false, denial: `no rule permits ${lack.verb} at ${lack.path}${use}` };
}

/** Judges an action by the access rules, the table of stores, and etcd's authentication. */
export async function judgeAccess(
  client: TableClient,
  question: AccessQuestion,
  regions: readonly string[],
): Promise<AccessVerdict> {
  const table = await accessTable(client);
  const isOpen = table === undefined;
  const byRules = {
    ...testAccess(table, question.identities, question.verb, question.path, regions),
    isOpen,
  };
  try {
    const roots = await etcdRootsAround(client, pathsAsked(question.path, regions));
    const denial = await denialByStores(client, new AccessRules(table, regions), question, roots);
    if (denial !== undefined) return { permitted: false, isOpen, denial };
    return roots.isWhole ? byRules : { ...byRules, ignoresStores: true };
  } catch (error) {
    if (!(error instanceof MeridianError) || error.code !== "PERMISSION_DENIED") throw error;
    return { ...byRules, ignoresStores: true };
  }
}

/**
 * Lists the permissions at a path; with a template, those in any of `regions`. Empty if there are
 * no rules, in which case every caller has full access. Throws as `testAccess` does.
 */
export function whoMay(
  table: AccessTable | undefined,
  path: string,
  regions: readonly string[] = [],
): readonly Permit[] {
  const rules = new AccessRules(table, regions);
  const permits = pathsAsked(path, regions).flatMap((it) => rules.who(it));
  return [...new Map(permits.map((it) => [JSON.stringify(it), it])).values()];
}

/**
 * The paths that a question is about: one, or for a template one in each region.
 * @throws {MeridianError} BAD_ARGUMENTS if the path has a wildcard.
 */
export function pathsAsked(path: string, regions: readonly string[]): readonly string[] {
  const fault = unmatchedPath(path, { templates: regions.length > 0 });
  if (fault !== undefined) throw new MeridianError("BAD_ARGUMENTS", fault);
  return expandPrefix(path, regions);
}

/** The roots with etcd users at and above some paths, and whether each could be read. */
interface RootsAround {
  readonly present: ReadonlyMap<string, Authentication>;
  readonly isWhole: boolean;
}

async function etcdRootsAround(
  client: TableClient,
  paths: readonly string[],
): Promise<RootsAround> {
  const present = new Map<string, Authentication>();
  let isWhole = true;
  for (const root of new Set(paths.flatMap((path) => ["/", ...ancestorsOf(path), path]))) {
    // oxlint-disable-next-line no-await-in-loop -- a deep path must not flood the node
    const found = await authenticationAt(client, root).catch((error: unknown) => {
      if (error instanceof MeridianError) return "hidden" as const;
      throw error;
    });
    if (found === "hidden") isWhole = false;
    else if (found !== "absent") present.set(root, found);
  }
  return { present, isWhole };
}

/** Describes why a store denies a caller what the rules permit; undefined if none does. */
async function denialByStores(
  client: TableClient,
  rules: AccessRules,
  question: AccessQuestion,
  { present }: RootsAround,
): Promise<string | undefined> {
  const stores = parseStores((await readTable(client, storesPath, {}))?.text ?? "[]");
  if (typeof stores === "string")
    throw new MeridianError("UNSUPPORTED", `${stores}: upgrade this program`);
  const guard = new StoreGuard(stores, rules, { present, past: new Map(), waiting: new Set() });
  const { identities } = question;
  const refusals = needsOf(question, rules.regions).map(({ verb, path }) => {
    const secret = verb === "read" ? guard.refuseSecret(identities, path) : undefined;
    return guard.refuse(identities, verb, path) ?? secret;
  });
  return refusals.find((it) => it !== undefined)?.message;
}

function needsOf({ verb, path: asked }: Need, regions: readonly string[]): readonly Need[] {
  return pathsAsked(asked, regions).flatMap((path): readonly Need[] => {
    if (verb === "watch")
      return [
        { verb, path },
        { verb: "read", path },
      ];
    return [{ verb: verb === "read" || verb === "list" ? verb : verbFor(path, verb), path }];
  });
}
