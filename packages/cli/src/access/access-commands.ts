import type { AccessQuestion, AccessVerdict } from "@meridian/admin";
import type { Meridian } from "@meridian/client";
import { line, listOf } from "@meridian/input";
import type { AccessTable, Permit, Verb } from "@meridian/tree";
import type { IAccessPolicy, IAccessRole } from "@meridian/wire";

import { present, withAdminOrSdk } from "../connection/admin-call.ts";
import type { DataOptions } from "../data/options.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { askTopology, directoryOf } from "../fleet/fleet.ts";
import { type Column, fittingTable, terminalWidth } from "../output/fitting-table.ts";
import { note, print, printJson } from "../output/print.ts";
import { awaitWithdrawal, tellUnconfirmed, unconfirmedJson } from "./withdrawal.ts";

/** Options for `access grant` and `access revoke`. */
export interface GrantOptions extends DataOptions {
  readonly verbs?: readonly Verb[];
  readonly role?: string;
  readonly from?: string;
  readonly force?: true;
}

/** A permit, with the cause if it matches nothing. */
type Judged = Permit & { readonly unmatched?: string | undefined };

const columns: readonly Column<Permit>[] = [
  { head: "IDENTITY", cell: ({ to }) => to },
  { head: "VERBS", cell: ({ rule }) => rule.verbs.join(",") },
  { head: "PATH", cell: ({ rule }) => rule.prefix },
  { head: "ROLE", cell: ({ role }) => role, expendable: 2 },
  { head: "REGIONS", cell: ({ rule }) => rule.regions?.join(",") ?? "any", expendable: 1 },
];
/** Shown only if some permit matches nothing. */
const matchesColumn: Column<Judged> = {
  head: "MATCHES",
  cell: ({ unmatched }) => (unmatched === undefined ? "" : "nothing"),
};
const open = "no access rules are defined: every caller has full access";

/** `meridian access ls`: lists every rule and the identities it applies to. */
export async function list(options: DataOptions): Promise<ExitCode> {
  const rules = await readRules(options);
  const permits = await judged(permitsIn(rules), options);
  const unmatched = permits.filter((it) => it.unmatched !== undefined).map(jsonOf);
  if (options.output === "json")
    await printJson({ rules: rules ?? null, ...(unmatched.length > 0 && { unmatched }) });
  else await tell(permits, rules);
  return exitCodes.ok;
}

/**
 * `meridian access who`: lists the identities that have access to a path, and their permissions.
 */
export async function who(path: string, options: DataOptions): Promise<ExitCode> {
  const { whoMay } = await import("@meridian/admin");
  const rules = await readRules(options);
  const { regions } = await directoryOf(await askTopology(options));
  const permits = await judged(whoMay(rules, path, regions), options);
  if (options.output === "json") {
    await printJson({ path, open: rules === undefined, permits: permits.map(jsonOf) });
  } else await tell(permits, rules);
  return exitCodes.ok;
}

/** Implements `meridian access test`. Exits with code 6 if access is denied. */
export async function ask(
  identity: string,
  verb: Verb,
  path: string,
  options: DataOptions,
): Promise<ExitCode> {
  const question = { identities: listOf(identity), verb, path };
  const { permitted, by, denial, isOpen, ignoresStores } = await verdictOn(question, options);
  if (ignoresStores === true) {
    note("the table of stores or etcd's users cannot be read, and may deny it too");
  }
  if (options.output === "json") {
    await printJson({ identity, verb, path, permitted, by: by === undefined ? null : jsonOf(by) });
  } else if (denial) await print(line`no: ${denial}\n`);
  else if (by !== undefined) {
    const { role, rule, to } = by;
    await print(line`yes: the role ${role}, bound to ${to}, permits it at ${rule.prefix}\n`);
  } else if (isOpen) await print(`yes: ${open}\n`);
  else
    await print(
      permitted ? "yes: super: identities have full access\n" : "no: no rule permits it\n",
    );
  return permitted ? exitCodes.ok : exitCodes.denied;
}

function verdictOn(question: AccessQuestion, options: DataOptions): Promise<AccessVerdict> {
  const direct = async (meridian: Meridian): Promise<AccessVerdict> =>
    await (await import("@meridian/admin")).judgeAccess(meridian, question, meridian.regions.names);
  return withAdminOrSdk(
    options,
    async (call) => {
      const verdict = await call("testAccess", question);
      return { ...verdict, by: verdict.by && permitOf(verdict.by) };
    },
    direct,
  );
}

function permitOf({ name: role, rules: [first], identities: [to = ""] }: IAccessRole): Permit {
  const { prefix, verbs, regions } = present(first);
  const rule = { prefix, verbs: verbs as readonly Verb[], ...(regions.length > 0 && { regions }) };
  return { role, rule, to };
}

function readRules(options: DataOptions): Promise<AccessTable | undefined> {
  return withAdminOrSdk(
    options,
    async (call) => tableOf(await call("getAccessRules", {})),
    async (meridian) => (await import("@meridian/admin")).accessTable(meridian),
  );
}

function tableOf({ isOpen, json }: IAccessPolicy): AccessTable | undefined {
  return isOpen ? undefined : (JSON.parse(json) as AccessTable);
}

/** Implements `meridian access grant` and `meridian access revoke`. */
export async function change(
  action: "grant" | "revoke",
  identity: string,
  path: string | undefined,
  options: GrantOptions,
): Promise<ExitCode> {
  const { role, verbs: given, from, force } = options;
  const { accessPath, verbs: all } = await import("@meridian/tree");
  if (path === undefined && (given ?? from) !== undefined) {
    throw usageError("--verbs and --from require a path after the identity");
  }
  if (action === "grant" && path === undefined && role === undefined) {
    throw usageError("specify what to grant: a path with --verbs, or a --role");
  }
  if (action === "grant" && path !== undefined && given === undefined) {
    throw usageError(`a path requires --verbs with ${all.join(",")} or all`);
  }
  const regions = from === undefined ? {} : { regions: listOf(from) };
  const rule = path === undefined ? undefined : { prefix: path, verbs: given ?? all, ...regions };
  const method = action === "grant" ? "grantAccess" : "revokeAccess";
  const grant = { identity, role, rule };
  const { rules, unconfirmed } = await withAdminOrSdk(
    options,
    async (call) => {
      const policy = await call(method, { ...grant, force });
      return { rules: tableOf(policy), unconfirmed: policy.unconfirmed };
    },
    async (meridian) => {
      const admin = await import("@meridian/admin");
      const before = await admin.accessTable(meridian);
      const table = await admin[method](meridian, grant, {
        force,
        regions: meridian.regions.names,
      });
      const withdraws = action === "revoke" || admin.mayWithdraw(before, table);
      const late = withdraws ? await awaitWithdrawal(meridian, accessPath, options) : [];
      return { rules: table, unconfirmed: late };
    },
  );
  const permits = permitsIn(rules).filter(({ to }) => to === identity);
  if (options.output === "json")
    await printJson({ permits: permits.map(jsonOf), ...unconfirmedJson(unconfirmed) });
  else await print(fittingTable(columns, permits, terminalWidth()));
  return tellUnconfirmed(unconfirmed);
}

function permitsIn(rules: AccessTable | undefined): readonly Permit[] {
  return (rules?.bindings ?? []).flatMap(({ role, to }) => {
    return to.flatMap((identity) => {
      return (rules?.roles[role] ?? []).map((rule) => ({ role, rule, to: identity }));
    });
  });
}

async function judged(
  permits: readonly Permit[],
  options: DataOptions,
): Promise<readonly Judged[]> {
  if (permits.length === 0) return permits;
  const { unmatchedPermit } = await import("@meridian/admin");
  const directory = await directoryOf(await askTopology(options));
  return permits.map((it) => ({ ...it, unmatched: unmatchedPermit(it, directory) }));
}

async function tell(permits: readonly Judged[], rules: AccessTable | undefined): Promise<void> {
  if (rules === undefined) return note(open);
  const causes = new Set(permits.flatMap(({ unmatched }) => unmatched ?? []));
  const shown: readonly Column<Judged>[] = causes.size > 0 ? [...columns, matchesColumn] : columns;
  await print(fittingTable(shown, permits, terminalWidth()));
  for (const cause of causes) note(cause);
}

function jsonOf({ role, rule, to, unmatched }: Judged): object {
  const { prefix, verbs, regions } = rule;
  return { identity: to, verbs, path: prefix, role, regions: regions ?? null, unmatched };
}
