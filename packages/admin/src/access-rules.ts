import {
  type AccessBinding,
  accessPath,
  type AccessRule,
  AccessRules,
  type AccessTable,
  expandPrefix,
  isWithin,
  parseAccess,
  regionTemplate,
  unmatchedOrigin,
  unmatchedPath,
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
  /** Applies the change even if it locks the caller out, or seems to have no effect. */
  readonly force?: boolean | undefined;
  /** The regions for which a template stands. */
  readonly regions?: readonly string[];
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
 * @throws {MeridianError} BAD_ARGUMENTS if the identity, role or rule is not valid, if the change
 * would have no effect, or if the caller would lock itself out; otherwise the same errors as
 * `Meridian.set`.
 */
export function grantAccess(
  client: AccessClient,
  grant: Grant,
  options: AccessCallOptions = {},
): Promise<AccessTable> {
  return edit(client, options, (table) => granted(table, grant, options));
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
  return edit(client, options, (table) => revoked(table, grant, options));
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

/** Whether a role has the name of an identity's personal role, or that name with a number. */
function isOwnRole(role: string, identity: string): boolean {
  return [1, Number(/\.(\d+)$/.exec(role)?.[1] ?? 1)].some((it) => role === numbered(identity, it));
}

function numbered(identity: string, number: number): string {
  const suffix = number === 1 ? "" : `.${number}`;
  return ownRole(identity).slice(0, 63 - suffix.length) + suffix;
}

/** The personal role for a new rule. Identities that map to one name are told apart by a number. */
function roleFor(table: AccessTable, identity: string): string {
  const isUnshared = (role: string) => holdersOf(table, role).every((it) => it === identity);
  const held = rolesOf(table, identity).find((it) => isOwnRole(it, identity) && isUnshared(it));
  if (held !== undefined) return held;
  if (isUnshared(ownRole(identity))) return ownRole(identity);
  let number = 2;
  while (rulesOf(table, numbered(identity, number)) !== undefined) number += 1;
  return numbered(identity, number);
}

function holdersOf({ bindings }: AccessTable, role: string): readonly string[] {
  return bindings.flatMap((binding) => (binding.role === role ? binding.to : []));
}

/** The roles that are bound to an identity as it is written. */
function rolesOf({ bindings }: AccessTable, identity: string): readonly string[] {
  return [...new Set(bindings.flatMap(({ role, to }) => (to.includes(identity) ? role : [])))];
}

function granted(table: AccessTable, grant: Grant, options: AccessCallOptions): AccessTable {
  const { identity, role, rule } = grant;
  const name = role ?? roleFor(table, identity);
  const rules = rulesOf(table, name);
  if (rule === undefined && rules === undefined) {
    const known = Object.keys(table.roles).join(", ") || "none";
    throw new MeridianError("NO_NODE", `unknown role ${name}; available roles: ${known}`);
  }
  const roles =
    rule === undefined ? table.roles : { ...table.roles, [name]: merged(rules ?? [], rule) };
  const next = { ...table, roles, bindings: bound(table.bindings, name, identity) };
  if (options.force === true) return next;
  const inForce = new AccessRules(next, options.regions);
  const faults = (rule ? [rule] : (rules ?? [])).map((it) => faultOfUse(inForce, identity, it));
  if (faults.length === 0 || faults.includes(undefined)) return next;
  throw new MeridianError("BAD_ARGUMENTS", `${identity}: ${faults[0]}; or force the change`);
}

/** Describes why an identity cannot use a rule. A caller with further identities still might. */
function faultOfUse(rules: AccessRules, identity: string, rule: AccessRule): string | undefined {
  const origin = rule.regions && unmatchedOrigin(identity, rule.regions);
  if (origin !== undefined) return `${origin}: grant it for all regions`;
  if (!rule.verbs.includes("watch")) return undefined;
  const paths = expandPrefix(rule.prefix, rules.regions);
  const sees = (["read", "list"] as const).some((verb) => {
    return rule.verbs.includes(verb) || paths.some((it) => rules.reaches([identity], verb, it));
  });
  return sees ? undefined : `watch permits nothing without read at ${rule.prefix}: grant both`;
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

function revoked(table: AccessTable, grant: Grant, options: AccessCallOptions): AccessTable {
  const { identity, role, rule } = grant;
  if (rule !== undefined) return withoutRule(table, { ...grant, rule }, options);
  const isMeant = (binding: AccessBinding): boolean =>
    binding.to.includes(identity) && (role === undefined || binding.role === role);
  if (!table.bindings.some(isMeant)) throw nothingTo(identity);
  const bindings = table.bindings.flatMap((binding): AccessBinding[] => {
    if (!isMeant(binding)) return [binding];
    const to = binding.to.filter((other) => other !== identity);
    return to.length === 0 ? [] : [{ ...binding, to }];
  });
  // A personal role goes with its last binding.
  const own = rolesOf(table, identity).filter((it) => isOwnRole(it, identity));
  const roles = Object.entries(table.roles).filter(([name]) => {
    return !own.includes(name) || bindings.some((binding) => binding.role === name);
  });
  return { ...table, roles: Object.fromEntries(roles), bindings };
}

function withoutRule(
  table: AccessTable,
  { identity, role, rule: named }: Grant & { readonly rule: AccessRule },
  { force, regions }: AccessCallOptions,
): AccessTable {
  const held = rolesOf(table, identity);
  if (role !== undefined && !held.includes(role) && holdersOf(table, role).length > 0)
    throw nothingTo(identity);
  const names = role === undefined ? held.filter((it) => isOwnRole(it, identity)) : [role];
  const rules = names.flatMap((name) => rulesOf(table, name) ?? []);
  const meant = rules.filter((rule) => {
    const isThere = named.regions ? isAlike(rule, named) : rule.prefix === named.prefix;
    return isThere && rule.verbs.some((verb) => named.verbs.includes(verb));
  });
  if (meant.length === 0) throw rules.length === 0 ? nothingTo(identity) : noRule(named, rules);
  const reduced = (rule: AccessRule): readonly AccessRule[] => {
    if (!meant.includes(rule)) return [rule];
    const verbs = rule.verbs.filter((verb) => !named.verbs.includes(verb));
    return verbs.length === 0 ? [] : [{ ...rule, verbs }];
  };
  const roles = Object.entries(table.roles).map(
    ([name, it]) => [name, it.flatMap(reduced)] as const,
  );
  const next = { ...table, roles: Object.fromEntries(roles) };
  if (force !== true && held.some((it) => names.includes(it))) {
    const left = held.flatMap((name) => rulesOf(next, name) ?? []);
    const inForce = new AccessRules(next, regions);
    for (const rule of meant) {
      const verbs = rule.verbs.filter((verb) => named.verbs.includes(verb));
      refuseKept(inForce, identity, { ...rule, verbs }, left);
    }
  }
  return next;
}

/** Refuses to revoke what another rule of the identity permits in full. Narrowing is fine. */
function refuseKept(
  rules: AccessRules,
  identity: string,
  { prefix, verbs, regions, template }: AccessRule,
  left: readonly AccessRule[],
): void {
  if (unmatchedPath(prefix, { templates: template === true }) !== undefined) return;
  for (const other of left) {
    const kept = verbs.filter((verb) => other.verbs.includes(verb));
    const isAround =
      template === true && other.template === true
        ? isWithin(prefix, other.prefix)
        : rules.covers(other, prefix);
    const isForAll = !other.regions || regions?.every((it) => other.regions?.includes(it));
    if (kept.length === 0 || !isAround || isForAll !== true) continue;
    throw blocked(
      `${identity} would keep ${kept.join(",")} at ${prefix} through its rule at ` +
        `${other.prefix}: revoke that first, or force the change`,
    );
  }
}

function rulesOf({ roles }: AccessTable, role: string): readonly AccessRule[] | undefined {
  return Object.hasOwn(roles, role) ? roles[role] : undefined;
}

function nothingTo(whom: string): MeridianError {
  const message =
    `no rule is granted directly to ${whom}; ` + "run `meridian access ls` to list all rules";
  return new MeridianError("NO_NODE", message);
}

function noRule({ prefix }: AccessRule, rules: readonly AccessRule[]): MeridianError {
  const paths = [...new Set(rules.map((it) => it.prefix))];
  const message = paths.includes(prefix)
    ? `the identity's rule at ${prefix} has other verbs or regions; see \`meridian access ls\``
    : `the identity has no rule at ${prefix}; its rules are at ${paths.join(", ")}`;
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
