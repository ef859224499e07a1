import { expandPrefix, isWithin } from "@meridian/zones";
import { type AccessRule, type AccessTable, isGroup, type Verb, verbs } from "./access-table.ts";

/** The rule that permits an action. */
export interface Permit {
  readonly role: string;
  readonly rule: AccessRule;
  /** The identity, group or `anyone` to which the role is bound. */
  readonly to: string;
}

/** One path component in an identity's tree of rules. */
interface Branch {
  readonly below: Map<string, Branch>;
  /** Bitmask of the verbs permitted at this path and all paths below it. */
  permitted: number;
  /** Bitmask of the verbs permitted at this path or at any path below it. */
  reached: number;
}

const bits = Object.fromEntries(verbs.map((verb, at) => [verb, 2 ** at])) as Record<Verb, number>;

/**
 * Maximum number of identities whose rules are cached. The limit guards against callers that make
 * up identities.
 */
const callersMax = 10_000;

/** Whether a caller has unrestricted access, as a platform node or ZooKeeper's superuser. */
export function isSuper(identities: readonly string[]): boolean {
  for (const identity of identities) if (identity.startsWith("super:")) return true;
  return false;
}

/**
 * Whether a caller may change the fleet, as a node or through a certificate or token with the admin
 * role.
 */
export function isAdministrator(identities: readonly string[]): boolean {
  const isAdmin = (identity: string): boolean =>
    identity === "role:admin" || /^meridian:\/\/[^/]+\/[^/]+\/admin\//.test(identity);
  return isSuper(identities) || identities.some(isAdmin);
}

/**
 * Authorizes callers against a table of rules. A caller's rules are collected once, as a tree of
 * path components, so a decision costs one lookup per component.
 */
export class AccessRules {
  /** The table, or undefined if this version cannot read it. In that case everything is denied. */
  readonly table: AccessTable | undefined;
  /** The regions for which a template stands. */
  readonly regions: readonly string[];
  readonly #bindings: readonly Bound[];
  readonly #audited: readonly string[];
  readonly #callers = new Map<string, Branch>();
  /** The rules of callers with several identities, keyed by the list of identities. */
  readonly #byIdentities = new Map<string, Branch>();

  constructor(table: AccessTable | undefined, regions: readonly string[] = []) {
    this.table = table;
    this.regions = regions;
    this.#bindings = table === undefined ? [] : boundIn(table);
    this.#audited = table?.audit?.flatMap((prefix) => expandPrefix(prefix, regions)) ?? [];
  }

  /** Whether a caller may use a verb on a path. */
  permits(identities: readonly string[], verb: Verb, path: string): boolean {
    if (isSuper(identities)) return true;
    const wanted = bits[verb];
    let branch: Branch | undefined = this.#branchOf(identities);
    for (let from = 1; branch !== undefined;) {
      if ((branch.permitted & wanted) !== 0) return true;
      if ((branch.reached & wanted) === 0 || from > path.length) return false;
      const slash = path.indexOf("/", from);
      const end = slash === -1 ? path.length : slash;
      branch = branch.below.get(path.slice(from, end));
      from = end + 1;
    }
    return false;
  }

  /**
   * Whether a caller may use a verb on a path or on any path below it. If so, the path is visible
   * to the caller, since it leads to nodes that the caller may use.
   */
  reaches(identities: readonly string[], verb: Verb, path: string): boolean {
    if (this.permits(identities, verb, path)) return true;
    let branch: Branch | undefined = this.#branchOf(identities);
    if (path !== "/") {
      for (const part of path.slice(1).split("/")) branch = branch?.below.get(part);
    }
    return branch !== undefined && (branch.reached & bits[verb]) !== 0;
  }

  /**
   * Returns the first rule that allows a caller to use a verb on a path, or undefined if there is
   * none.
   */
  explain(identities: readonly string[], verb: Verb, path: string): Permit | undefined {
    const regions = regionsOf(identities);
    for (const { role, rules, to, matches } of this.#bindings) {
      if (!matches(identities)) continue;
      const rule = rules.find((each) => {
        return each.verbs.includes(verb) && this.covers(each, path) && isIn(each, regions);
      });
      if (rule !== undefined) return { role, rule, to };
    }
    return undefined;
  }

  /** All rules that permit any verb at a path, with the identities that they apply to. */
  who(path: string): readonly Permit[] {
    return this.#bindings.flatMap(({ role, rules, to }) => {
      const covering = rules.filter((rule) => this.covers(rule, path));
      return covering.map((rule) => ({ role, rule, to }));
    });
  }

  /** Whether a path is at or below the prefix of a rule. */
  covers(rule: AccessRule, path: string): boolean {
    return this.#prefixesOf(rule).some((prefix) => isWithin(path, prefix));
  }

  /** Whether permitted writes to a path are audited. */
  records(path: string): boolean {
    return this.#audited.some((prefix) => isWithin(path, prefix));
  }

  #prefixesOf({ prefix, template }: AccessRule): readonly string[] {
    return template === true ? expandPrefix(prefix, this.regions) : [prefix];
  }

  #branchOf(identities: readonly string[]): Branch {
    const isSingle = identities.length < 2;
    const callers = isSingle ? this.#callers : this.#byIdentities;
    const key = isSingle ? (identities[0] ?? "") : keyOf(identities);
    const known = callers.get(key);
    if (known !== undefined) return known;
    if (callers.size >= callersMax) callers.clear();
    const branch = this.#collect(identities);
    callers.set(key, branch);
    return branch;
  }

  #collect(identities: readonly string[]): Branch {
    const root = newBranch();
    const regions = regionsOf(identities);
    for (const { rules, matches } of this.#bindings) {
      if (!matches(identities)) continue;
      for (const rule of rules.filter((each) => isIn(each, regions)))
        for (const prefix of this.#prefixesOf(rule)) add(root, prefix, rule.verbs);
    }
    return root;
  }
}

/** A binding of a role to one identity, group or `anyone`. */
interface Bound {
  readonly role: string;
  readonly rules: readonly AccessRule[];
  readonly to: string;
  readonly matches: (identities: readonly string[]) => boolean;
}

function boundIn({ roles, groups = {}, bindings }: AccessTable): readonly Bound[] {
  return bindings.flatMap(({ role, to }) => {
    return to.map((identity) => {
      const members = isGroup(identity) ? (groups[identity.slice("group:".length)] ?? []) : [];
      const matchers = [identity, ...members].map(matcherOf);
      const matches = (identities: readonly string[]): boolean =>
        matchers.some((isMatch) => isMatch(identities));
      return { role, rules: roles[role] ?? [], to: identity, matches };
    });
  });
}

/**
 * Returns a function that tests whether a caller has an identity matching a pattern, in which `*`
 * matches any text without a slash.
 */
function matcherOf(pattern: string): (identities: readonly string[]) => boolean {
  if (pattern === "anyone") return () => true;
  if (!pattern.includes("*")) return (identities) => identities.includes(pattern);
  const parts = pattern.split("/").map((part) => part.split("*"));
  return (identities) => identities.some((identity) => fits(identity.split("/"), parts));
}

/** Whether each part of an identity matches the pattern's prefix and suffix for that part. */
function fits(found: readonly string[], wanted: readonly (readonly string[])[]): boolean {
  if (found.length !== wanted.length) return false;
  return wanted.every(([head = "", tail], at) => {
    const part = found[at] ?? "";
    if (tail === undefined) return part === head;
    return part.length >= head.length + tail.length && part.startsWith(head) && part.endsWith(tail);
  });
}

/** The regions named in a caller's certificates. */
function regionsOf(identities: readonly string[]): readonly string[] {
  return identities.flatMap((identity) => {
    return identity.startsWith("meridian://") ? (identity.split("/")[3] ?? []) : [];
  });
}

function isIn({ regions }: AccessRule, of: readonly string[]): boolean {
  return regions === undefined || regions.some((region) => of.includes(region));
}

/** A unique key for a list of identities, regardless of which characters they contain. */
function keyOf(identities: readonly string[]): string {
  let key = "";
  for (const identity of identities) key += `${identity.length} ${identity}`;
  return key;
}

function newBranch(): Branch {
  return { below: new Map(), permitted: 0, reached: 0 };
}

function add(root: Branch, prefix: string, permitted: readonly Verb[]): void {
  const wanted = permitted.reduce((sum, verb) => sum | bits[verb], 0);
  let branch = root;
  branch.reached |= wanted;
  for (const part of prefix === "/" ? [] : prefix.slice(1).split("/")) {
    const next = branch.below.get(part) ?? newBranch();
    branch.below.set(part, next);
    branch = next;
    branch.reached |= wanted;
  }
  branch.permitted |= wanted;
}
