import {
  type AccessBinding,
  accessPath,
  type AccessRule,
  AccessRules,
  type AccessTable,
  isSuper,
  parseAccess,
  parseStores,
  type Permit,
  regionTemplate,
  StoreGuard,
  storesPath,
  type Verb,
} from "@meridian/tree";
import { blocked, MeridianError } from "@meridian/wire";

import {
  editTable,
  readTable,
  type TableCallOptions,
  type TableClient,
  type TableNode,
} from "./table-node.ts";

/** A client that reads and writes the access rules. */
export type AccessClient = TableClient;

/** Options for a call that reads or changes the access rules. */
export interface AccessCallOptions extends TableCallOptions {
  /** Applies the change even if it leaves the caller unable to edit the rules. */
  readonly force?: boolean | undefined;
}

/** A role or rule to grant to an identity or revoke from an identity. */
export interface Grant {
  /** The identity, in the format used by `AccessBinding`. */
  readonly identity: string;
  /**
   * Role name. Defaults to the identity's personal role, which has the same name as the identity.
   * If `rule` is omitted, the whole role is granted or revoked.
   */
  readonly role?: string | undefined;
  readonly rule?: AccessRule | undefined;
}

/** The result of an access check. */
export interface AccessAnswer {
  readonly permitted: boolean;
  /**
   * The permit that matched. Absent if none matched, no rules exist, or the caller is a superuser.
   */
  readonly by?: Permit | undefined;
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
  /** Why a store denies the action, if one does. */
  readonly denial?: string | undefined;
  /** Whether the verdict ignores the stores, because the client may not read their table. */
  readonly ignoresStores?: boolean;
}

const empty: AccessTable = { version: 1, roles: {}, bindings: [] };

/**
 * Returns the platform's access rules, or undefined if there are none, in which case every caller
 * has full access. Rejects with the same errors as `Meridian.get`.
 */
export async function accessTable(
  client: AccessClient,
  options: AccessCallOptions = {},
): Promise<AccessTable | undefined> {
  return tableIn(await readTable(client, accessPath, options));
}

/**
 * Grants a role or rule to an identity and returns the updated table.
 * @throws {MeridianError} BAD_ARGUMENTS if the identity, role or rule is not valid, or if the
 * caller would lock itself out; otherwise the same errors as `Meridian.set`.
 */
export function grantAccess(
  client: AccessClient,
  grant: Grant,
  options: AccessCallOptions = {},
): Promise<AccessTable> {
  return edit(client, options, (table) => granted(table, grant));
}

/**
 * Revokes one rule from an identity's personal role, one whole role, or all of the identity's
 * access. Rejects with the same errors as `grantAccess`, and also with NO_NODE if there is nothing
 * to revoke.
 */
export function revokeAccess(
  client: AccessClient,
  grant: Grant,
  options: AccessCallOptions = {},
): Promise<AccessTable> {
  return edit(client, options, (table) => revoked(table, grant));
}

/**
 * Replaces the list of subtrees in which permitted writes are audited. Rejects with the same errors
 * as `grantAccess`, and also with NO_NODE if there are no access rules.
 */
export function auditWrites(
  client: AccessClient,
  paths: readonly string[],
  options: AccessCallOptions = {},
): Promise<AccessTable> {
  return edit(client, options, (table) => {
    if (table === empty) {
      throw blocked("auditing writes requires access rules, and none are defined", "NO_NODE");
    }
    const { audit: _, ...others } = table;
    return paths.length === 0 ? others : { ...others, audit: paths };
  });
}

/**
 * Checks whether a caller with these identities may perform an action, and reports the matching
 * rule. `regions` are those for which a template stands.
 */
export function testAccess(
  table: AccessTable | undefined,
  identities: readonly string[],
  verb: Verb,
  path: string,
  regions: readonly string[] = [],
): AccessAnswer {
  if (table === undefined || isSuper(identities)) return { permitted: true };
  const by = new AccessRules(table, regions).explain(identities, verb, path);
  return by === undefined ? { permitted: false } : { permitted: true, by };
}

/** Reads the access rules and the table of stores, and judges an action by both. */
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
    const denial = await denialByStores(client, new AccessRules(table, regions), question);
    return denial === undefined ? byRules : { permitted: false, isOpen, denial };
  } catch (error) {
    if (!(error instanceof MeridianError) || error.code !== "PERMISSION_DENIED") throw error;
    return { ...byRules, ignoresStores: true };
  }
}

/** Describes why a store denies a caller what the rules permit; undefined if none does. */
async function denialByStores(
  client: TableClient,
  rules: AccessRules,
  { identities, verb, path }: AccessQuestion,
): Promise<string | undefined> {
  const stores = parseStores((await readTable(client, storesPath, {}))?.text ?? "[]");
  if (typeof stores === "string")
    throw new MeridianError("UNSUPPORTED", `${stores}: upgrade this program`);
  const guard = new StoreGuard(stores, rules);
  const secret = verb === "read" ? guard.refuseSecret(identities, path) : undefined;
  return (guard.refuse(identities, verb, path) ?? secret)?.message;
}

/**
 * Lists the permissions at a path. Empty if there are no rules, in which case every caller has full
 * access.
 */
export function whoMay(
  table: AccessTable | undefined,
  path: string,
  regions: readonly string[] = [],
): readonly Permit[] {
  return table === undefined ? [] : new AccessRules(table, regions).who(path);
}

/** Name of an identity's personal role. */
export function ownRole(identity: string): string {
  const name = identity
    .toLowerCase()
    .replaceAll("*", "any")
    .replaceAll(/[^a-z0-9_-]+/g, ".");
  return name
    .replace(/^[^a-z0-9]+/, "")
    .slice(-63)
    .replace(/^[^a-z0-9]+/, "");
}

function granted(table: AccessTable, { identity, role, rule }: Grant): AccessTable {
  const name = role ?? ownRole(identity);
  const rules = rulesOf(table, name);
  if (rule === undefined && rules === undefined) {
    const known = Object.keys(table.roles).join(", ") || "none";
    throw new MeridianError("NO_NODE", `unknown role ${name}; available roles: ${known}`);
  }
  const isShared = table.bindings.some((binding) => {
    return binding.role === name && binding.to.some((other) => other !== identity);
  });
  if (role === undefined && isShared) {
    throw new MeridianError(
      "BAD_ARGUMENTS",
      `the role ${name} is bound to other identities; specify a different role`,
    );
  }
  const roles =
    rule === undefined ? table.roles : { ...table.roles, [name]: merged(rules ?? [], rule) };
  return { ...table, roles, bindings: bound(table.bindings, name, identity) };
}

/** Adds a rule, merging its verbs into an existing rule with the same prefix and regions. */
function merged(rules: readonly AccessRule[], given: AccessRule): readonly AccessRule[] {
  const isTemplate = given.prefix.includes(regionTemplate);
  const rule: AccessRule = isTemplate ? { ...given, template: true } : given;
  const known = rules.find((each) => isAlike(each, rule) && each.template === rule.template);
  if (known === undefined) return [...rules, rule];
  const verbs = [...new Set([...known.verbs, ...rule.verbs])];
  return rules.map((each) => (each === known ? { ...each, verbs } : each));
}

function isAlike(a: AccessRule, b: AccessRule): boolean {
  const regionsOf = ({ regions = [] }: AccessRule): string => regions.toSorted().join();
  return a.prefix === b.prefix && regionsOf(a) === regionsOf(b);
}

function bound(
  bindings: readonly AccessBinding[],
  role: string,
  identity: string,
): readonly AccessBinding[] {
  const known = bindings.find((binding) => binding.role === role);
  if (known === undefined) return [...bindings, { role, to: [identity] }];
  if (bindings.some(({ role: name, to }) => name === role && to.includes(identity))) {
    return bindings;
  }
  return bindings.map((each) => (each === known ? { role, to: [...each.to, identity] } : each));
}

function revoked(table: AccessTable, { identity, role, rule }: Grant): AccessTable {
  if (rule !== undefined) return withoutRule(table, identity, role ?? ownRole(identity), rule);
  const isMeant = (binding: AccessBinding): boolean =>
    binding.to.includes(identity) && (role === undefined || binding.role === role);
  if (!table.bindings.some(isMeant)) throw nothingTo(identity);
  const bindings = table.bindings.flatMap((binding): AccessBinding[] => {
    if (!isMeant(binding)) return [binding];
    const to = binding.to.filter((other) => other !== identity);
    return to.length === 0 ? [] : [{ ...binding, to }];
  });
  return withoutLoose({ ...table, bindings }, ownRole(identity));
}

function withoutRule(
  table: AccessTable,
  identity: string,
  role: string,
  named: AccessRule,
): AccessTable {
  // Two identities can map to one personal role's name, and the role belongs to only one of them.
  const holders = table.bindings.flatMap((binding) => (binding.role === role ? binding.to : []));
  if (holders.length > 0 && !holders.includes(identity)) throw nothingTo(identity);
  const rules = rulesOf(table, role) ?? [];
  const left = rules.flatMap((rule): AccessRule[] => {
    const isMeant = named.regions ? isAlike(rule, named) : rule.prefix === named.prefix;
    if (!isMeant) return [rule];
    const kept = rule.verbs.filter((verb) => !named.verbs.includes(verb));
    return kept.length === 0 ? [] : [{ ...rule, verbs: kept }];
  });
  if (verbsIn(left) === verbsIn(rules)) throw nothingTo(identity);
  return { ...table, roles: { ...table.roles, [role]: left } };
}

function rulesOf({ roles }: AccessTable, role: string): readonly AccessRule[] | undefined {
  return Object.hasOwn(roles, role) ? roles[role] : undefined;
}

function verbsIn(rules: readonly AccessRule[]): number {
  return rules.reduce((sum, { verbs }) => sum + verbs.length, 0);
}

/** Drops a personal role once it has no bindings. */
function withoutLoose(table: AccessTable, role: string): AccessTable {
  if (table.bindings.some((binding) => binding.role === role)) return table;
  const roles = Object.entries(table.roles).filter(([name]) => name !== role);
  return { ...table, roles: Object.fromEntries(roles) };
}

function nothingTo(whom: string): MeridianError {
  const message =
    `no rule is granted directly to ${whom}; ` + "run `meridian access ls` to list all rules";
  return new MeridianError("NO_NODE", message);
}

function tableIn(node: TableNode | undefined): AccessTable | undefined {
  const table = node && parseAccess(node.text);
  if (typeof table !== "string") return table;
  throw new MeridianError(
    "UNSUPPORTED",
    `the access rules were written by a newer release: ${table}`,
  );
}

function edit(
  client: AccessClient,
  options: AccessCallOptions,
  change: (table: AccessTable) => AccessTable,
): Promise<AccessTable> {
  return editTable(client, accessPath, options, (node): AccessTable => {
    const { forced: _, ...wanted } = change(tableIn(node) ?? empty);
    return options.force === true ? { ...wanted, forced: true } : wanted;
  });
}
