import { parseJson } from "@meridian/merge";
import { isWithin, quote, validatePrefix } from "@meridian/zones";

/** Path of the platform's system tables. Every write at or below it requires the `admin` verb. */
export const systemPath = "/meridian";

/** The verbs that a rule can permit. */
export const verbs = [
  "read",
  "list",
  "write",
  "create",
  "delete",
  "watch",
  "lock",
  "admin",
] as const;

/** See `verbs`. */
export type Verb = (typeof verbs)[number];

/** A rule that permits verbs at a path and everywhere below it. */
export interface AccessRule {
  readonly prefix: string;
  readonly verbs: readonly Verb[];
  /**
   * Limits the rule to callers whose certificates name one of these regions. If absent, the rule
   * applies to all callers, with or without a certificate.
   */
  readonly regions?: readonly string[];
  /** Whether `{region}` in the prefix stands for each region. Otherwise it is a literal name. */
  readonly template?: true;
}

/** Grants a role to callers. */
export interface AccessBinding {
  readonly role: string;
  /**
   * Identities such as `meridian://shop/eu-west/client/web` or `user:ann`, where `*` stands for any
   * text without a slash; `group:NAME`; or `anyone`.
   */
  readonly to: readonly string[];
}

/** The table of access rules. Anything that no rule permits is denied. */
export interface AccessTable {
  /** Version of this format. */
  readonly version: 1;
  readonly roles: Readonly<Record<string, readonly AccessRule[]>>;
  /** Named lists of identities, for use in bindings. */
  readonly groups?: Readonly<Record<string, readonly string[]>>;
  readonly bindings: readonly AccessBinding[];
  /** Paths at and below which permitted writes are audited, in addition to refusals. */
  readonly audit?: readonly string[];
  /**
   * How long a node keeps using these rules without an update, in milliseconds. If absent, it uses
   * them for as long as its region is partitioned.
   */
  readonly graceMs?: number;
  /** Confirms that the table may lock out its own writer, or name a region without nodes. */
  readonly forced?: true;
}

const tableKeys = ["version", "roles", "groups", "bindings", "audit", "graceMs", "forced"];
/**
 * Minimum grace period. A shorter one would make a region unavailable after every brief network
 * interruption.
 */
const graceMsMin = 10_000;
const rulesMax = 10_000;
const bindingsMax = 10_000;
const name = /^[a-z0-9][a-z0-9._-]{0,62}$/;

/** Parses access rules from JSON text, or describes what is wrong with it. */
export function parseAccess(text: string): AccessTable | string {
  const value = parseJson(text);
  if (value === undefined) return "the access rules must be JSON";
  const fields = fieldsOf(value, "the table", tableKeys);
  if (typeof fields === "string") return fields;
  if (fields.get("version") !== 1) return "version must be 1";
  const roles = parseNamed(fields.get("roles"), "role", parseRule);
  if (typeof roles === "string") return roles;
  const bindings = parseList(fields.get("bindings"), "binding", parseBinding);
  if (typeof bindings === "string") return bindings;
  const options = parseOptions(fields);
  if (typeof options === "string") return options;
  const table = { version: 1, roles, bindings, ...options } as const;
  return faultOfParts(table) ?? table;
}

/** Parses the optional keys of a table, or describes what is wrong with them. */
function parseOptions(
  fields: ReadonlyMap<string, unknown>,
): Pick<AccessTable, "groups" | "audit" | "graceMs" | "forced"> | string {
  const groups = parseNamed(fields.get("groups") ?? {}, "group", parseIdentity);
  if (typeof groups === "string") return groups;
  const audit = parseList(fields.get("audit") ?? [], "audited path", parsePrefix);
  if (typeof audit === "string") return audit;
  const graceMs = fields.get("graceMs");
  if (graceMs !== undefined && !isGrace(graceMs)) {
    return `graceMs must be an integer of at least ${graceMsMin}, or absent`;
  }
  const forced = fields.get("forced");
  if (forced !== undefined && forced !== true) return "forced must be true or absent";
  return {
    ...(fields.has("groups") && { groups }),
    ...(fields.has("audit") && { audit }),
    ...(graceMs !== undefined && { graceMs }),
    ...(forced && { forced }),
  };
}

/** Describes an inconsistency between the parts of a table, or returns undefined. */
function faultOfParts({ roles, groups = {}, bindings }: AccessTable): string | undefined {
  const count = Object.values(roles).reduce((sum, rules) => sum + rules.length, 0);
  if (count > rulesMax) return `the table may hold at most ${rulesMax} rules, found ${count}`;
  if (bindings.length > bindingsMax) return `the table may hold at most ${bindingsMax} bindings`;
  const nested = Object.values(groups).flat().find(isGroup);
  if (nested !== undefined) return `groups cannot be nested: found ${nested}`;
  const loose = bindings.find(({ role }) => !Object.hasOwn(roles, role));
  if (loose === undefined) return undefined;
  return `a binding refers to the role ${quote(loose.role)}, which does not exist`;
}

/** Returns the verb required to write a path. System tables require `admin`. */
export function verbFor(path: string, verb: Verb): Verb {
  return isWithin(path, systemPath) ? "admin" : verb;
}

/** Whether a binding names a group. */
export function isGroup(identity: string): boolean {
  return identity.startsWith("group:");
}

/**
 * Returns the fields of an object that allows only known keys, or describes what is wrong with it.
 */
function fieldsOf(
  value: unknown,
  what: string,
  keys: readonly string[],
): ReadonlyMap<string, unknown> | string {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    return `${what} must be an object`;
  }
  const fields = new Map<string, unknown>(Object.entries(value));
  const unknown = [...fields.keys()].find((key) => !keys.includes(key));
  if (unknown === undefined) return fields;
  return `${what} has the unknown key ${quote(unknown)}; valid keys: ${keys.join(", ")}`;
}

/** Parses an object whose values are lists, or describes what is wrong with it. */
function parseNamed<T>(
  value: unknown,
  what: string,
  parse: (item: unknown) => T | Fault,
): Readonly<Record<string, readonly T[]>> | string {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    return `${what}s must be an object of lists, by name`;
  }
  const lists: [string, readonly T[]][] = [];
  for (const [key, items] of Object.entries(value)) {
    if (!name.test(key)) {
      return `${quote(key)} is not a valid ${what} name: use a-z, 0-9, ".", "_" and "-"`;
    }
    const list = parseList(items, `${what} ${key}, item`, parse);
    if (typeof list === "string") return list;
    lists.push([key, list]);
  }
  return Object.fromEntries(lists);
}

/** Describes what is wrong with an item. */
class Fault {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

function parseList<T>(
  value: unknown,
  what: string,
  parse: (item: unknown) => T | Fault,
): readonly T[] | string {
  if (!Array.isArray(value)) return `${what}s must be a list`;
  const items: T[] = [];
  for (const [place, candidate] of value.entries()) {
    const item = parse(candidate);
    if (item instanceof Fault) return `${what} ${place}: ${item.text}`;
    items.push(item);
  }
  return items;
}

function parsePrefix(value: unknown): string | Fault {
  if (typeof value !== "string") return new Fault("a prefix must be a path");
  const fault = validatePrefix(value);
  return fault === undefined ? value : new Fault(fault);
}

function parseRule(value: unknown): AccessRule | Fault {
  const fields = fieldsOf(value, "a rule", ["prefix", "verbs", "regions", "template"]);
  if (typeof fields === "string") return new Fault(fields);
  const prefix = parsePrefix(fields.get("prefix"));
  if (prefix instanceof Fault) return prefix;
  const wanted = fields.get("verbs");
  if (!Array.isArray(wanted) || wanted.length === 0 || !wanted.every(isVerb)) {
    return new Fault(`verbs must be a list of ${verbs.join(", ")}`);
  }
  const template = fields.get("template");
  if (template !== undefined && template !== true)
    return new Fault("template must be true or absent");
  const rule: AccessRule = { prefix, verbs: wanted, ...(template && { template }) };
  if (!fields.has("regions")) return rule;
  const regions = fields.get("regions");
  const isSound = Array.isArray(regions) && regions.length > 0 && regions.every(isText);
  if (!isSound) return new Fault("regions must be a list of names, or absent");
  return { ...rule, regions };
}

function parseBinding(value: unknown): AccessBinding | Fault {
  const fields = fieldsOf(value, "a binding", ["role", "to"]);
  if (typeof fields === "string") return new Fault(fields);
  const role = fields.get("role");
  if (typeof role !== "string") return new Fault("role must be the name of a role");
  const to = parseList(fields.get("to"), "identity", parseIdentity);
  return typeof to === "string" ? new Fault(to) : { role, to };
}

/** The form that every release demands of a stored identity. See `unmatchedIdentity`. */
function faultOfIdentity(text: string): string | undefined {
  if (text === "anyone") return undefined;
  if (text.length > 512) return "an identity must not exceed 512 characters";
  if (text.startsWith("super:")) return "super: identities have full access and do not need a role";
  const isScheme = /^[a-z][a-z0-9]*:[^\s\p{C}]+$/u.test(text);
  const parts = text.split("/");
  if (!isScheme || (text.startsWith("meridian:") && !/^meridian:\/\/[^/]+(\/[^/]+){3}$/.test(text)))
    return (
      `${quote(text)} is not a valid identity: use ` +
      "meridian://PLATFORM/REGION/ROLE/NAME, user:NAME, group:NAME or " +
      "anyone"
    );
  const isCrowded = parts.some((part) => part.split("*").length > 2);
  return isCrowded ? `${quote(text)} has more than one * in a component` : undefined;
}

function parseIdentity(value: unknown): string | Fault {
  if (typeof value !== "string") return new Fault("an identity must be a string");
  const fault = faultOfIdentity(value);
  return fault === undefined ? value : new Fault(fault);
}

function isGrace(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= graceMsMin;
}

function isText(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}

function isVerb(value: unknown): value is Verb {
  return verbs.some((verb) => verb === value);
}
