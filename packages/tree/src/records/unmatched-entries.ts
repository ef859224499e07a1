import { utf8Text } from "@meridian/merge";
import {
  accessPath,
  quotasPath,
  regionTemplate,
  unmatchedHome,
  unmatchedPath,
} from "@meridian/zones";
import { type AccessRule, type AccessTable, parseAccess } from "../access/access-table.ts";
import { unmatchedCallerRegion, unmatchedIdentity } from "../access/names.ts";
import { parseRevocations, revocationsPath } from "../access/revocations.ts";
import { parseQuotas } from "../quotas/quota-table.ts";
import type { State } from "../state.ts";
import type { Fault } from "./records.ts";

/** What a node knows of its platform, and its tree does not. */
export interface Surroundings {
  /** The regions that have a node of any role. */
  regions(): readonly string[];
  /** Whether the nodes may be asked to read a template in a rule or a quota. */
  readsTemplates(): boolean;
}

/** What the names in a table are compared with. */
interface Known {
  readonly state: State;
  readonly surroundings: Surroundings;
  /** The platform's name in the writer's certificate, if it has one. */
  readonly platform: string | undefined;
}

/** The faults of a table's entries, each with a key that identifies its entry. */
type Faults = (readonly [key: string, fault: Fault | undefined])[];

const finders: Readonly<Record<string, (data: Uint8Array, known: Known) => Faults>> = {
  [accessPath]: inAccess,
  [quotasPath]: inQuotas,
  [revocationsPath]: inRevocations,
};

/**
 * Describes the first new entry of a table that matches nothing. Entries that the stored table has
 * stay, so they block no other change. A table that does not parse is left to the log.
 */
export function unmatchedEntry(
  state: State,
  { path, data }: { readonly path: string; readonly data: Uint8Array },
  identities: readonly string[],
  surroundings: Surroundings,
): Fault | undefined {
  const find = finders[path];
  if (find === undefined || !state.owns(path)) return undefined;
  const platform = identities.find((it) => it.startsWith("meridian://"))?.split("/")[2];
  const known = { state, surroundings, platform };
  const faults = find(data, known).filter(([, fault]) => fault !== undefined);
  const stored = faults.length === 0 ? undefined : state.nodes.get(path)?.data;
  const old = new Set(stored && find(stored, known).map(([key]) => key));
  return faults.find(([key]) => !old.has(key))?.[1];
}

function inAccess(data: Uint8Array, known: Known): Faults {
  const table = parseAccess(utf8Text(data));
  if (typeof table === "string") return [];
  const { roles, groups = {}, bindings, audit = [] } = table;
  const holders = [
    ...bindings.map(({ role, to }) => [role, to] as const),
    ...Object.entries(groups).map(([name, members]) => [`group:${name}`, members] as const),
  ];
  return [
    ...holders.flatMap(([of, identities]) => {
      return identities.map((it) => [`${of} ${it}`, faultOfIdentity(it, table, known)] as const);
    }),
    ...Object.entries(roles).flatMap(([role, rules]) => {
      return rules.flatMap((rule) => {
        const fault = faultOfRule(rule, table, known);
        const key = JSON.stringify([role, rule.prefix, rule.regions, rule.template]);
        return rule.verbs.map((verb) => [key + verb, fault] as const);
      });
    }),
    ...audit.map((path) => {
      return [path, unmatchedPath(path, { templates: true }) ?? faultOfHome(path, known)] as const;
    }),
  ];
}

function inQuotas(data: Uint8Array, known: Known): Faults {
  const quotas = parseQuotas(utf8Text(data));
  if (typeof quotas === "string") return [];
  return quotas.map((quota) => {
    const { path, template } = quota;
    return [JSON.stringify(quota), faultOfPath(path, template, known) ?? faultOfHome(path, known)];
  });
}

function inRevocations(data: Uint8Array, known: Known): Faults {
  const list = parseRevocations(data);
  if (typeof list === "string") return [];
  const named = list.filter(({ target }) => target.startsWith("meridian:"));
  return named.map((entry) => [entry.target, faultOfIdentity(entry.target, entry, known)]);
}

function faultOfIdentity(
  identity: string,
  { forced }: Pick<AccessTable, "forced">,
  { platform, surroundings }: Known,
): string | undefined {
  const ofForm = unmatchedIdentity(identity, { wildcards: true });
  if (ofForm !== undefined || forced === true) return ofForm;
  const scope = { wildcards: true, platform, regions: surroundings.regions() };
  return unlessForced(unmatchedIdentity(identity, scope));
}

function faultOfRule(
  { prefix, template, regions = [] }: AccessRule,
  { forced }: AccessTable,
  known: Known,
): Fault | undefined {
  const among = (all: readonly string[] | undefined): string | undefined =>
    regions.map((it) => unmatchedCallerRegion(it, all)).find((fault) => fault !== undefined);
  const ofForm = faultOfPath(prefix, template, known) ?? among(undefined);
  if (ofForm !== undefined || forced === true) return ofForm;
  return unlessForced(among(known.surroundings.regions()) ?? faultOfHome(prefix, known));
}

/** A certificate may name a region that has no node, and a region may be added later. */
function unlessForced(fault: string | undefined): string | undefined {
  return fault && `${fault}; correct the name, or force the change`;
}

function faultOfPath(
  path: string,
  template: true | undefined,
  { surroundings }: Known,
): Fault | undefined {
  const fault = unmatchedPath(path, { templates: true });
  if (fault !== undefined) return fault;
  if (path.includes(regionTemplate) !== (template === true))
    return `${path}: an entry needs "template": true exactly if its path has ${regionTemplate}`;
  if (template === undefined || surroundings.readsTemplates()) return undefined;
  const message = `${path} is a template: run \`meridian fleet finalize\` first, or name a region`;
  return { code: "UNSUPPORTED", message };
}

function faultOfHome(path: string, { state }: Known): string | undefined {
  return unmatchedHome(path, state.zones, state.regions);
}
