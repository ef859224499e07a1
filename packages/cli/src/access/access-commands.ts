import { hasCode, line, listOf } from "@meridian/input";
import type { AccessTable, Permit, Verb } from "@meridian/tree";

import type { Output } from "../command/options.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { type Column, fittingTable, terminalWidth } from "../output/fitting-table.ts";
import { note, print, printJson } from "../output/print.ts";
import { noteWildcard } from "../output/wildcard.ts";

/** Options for `access grant` and `access revoke`. */
export interface GrantOptions extends DataOptions {
  readonly verbs?: readonly Verb[];
  readonly role?: string;
  readonly from?: string;
  readonly force?: true;
}

const columns: readonly Column<Permit>[] = [
  { head: "IDENTITY", cell: ({ to }) => to },
  { head: "VERBS", cell: ({ rule }) => rule.verbs.join(",") },
  { head: "PATH", cell: ({ rule }) => rule.prefix },
  { head: "ROLE", cell: ({ role }) => role, expendable: 2 },
  { head: "REGIONS", cell: ({ rule }) => rule.regions?.join(",") ?? "any", expendable: 1 },
];
const open = "no access rules are defined: every caller has full access";

/** `meridian access ls`: lists every rule and the identities it applies to. */
export async function list(options: DataOptions): Promise<ExitCode> {
  const { accessTable } = await import("@meridian/admin");
  const rules = await withMeridian(options, (meridian) => accessTable(meridian));
  if (options.output === "json") await printJson({ rules: rules ?? null });
  else await tell(permitsIn(rules), rules);
  return exitCodes.ok;
}

/**
 * `meridian access who`: lists the identities that have access to a path, and their permissions.
 */
export async function who(path: string, options: DataOptions): Promise<ExitCode> {
  const { accessTable, whoMay } = await import("@meridian/admin");
  const rules = await withMeridian(options, (meridian) => accessTable(meridian));
  const permits = whoMay(rules, path);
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
  const { accessTable, denialByStores, testAccess } = await import("@meridian/admin");
  const identities = listOf(identity);
  const [rules, denial] = await withMeridian(options, async (meridian) => {
    const table = await accessTable(meridian);
    const asking = denialByStores(meridian, table, { identities, verb, path });
    return [table, await asking.catch(noteUnread)] as const;
  });
  const { permitted, by } = denial
    ? { permitted: false }
    : testAccess(rules, identities, verb, path);
  if (options.output === "json") {
    await printJson({ identity, verb, path, permitted, by: by === undefined ? null : jsonOf(by) });
  } else if (denial) await print(line`no: ${denial}\n`);
  else if (by !== undefined) {
    const { role, rule, to } = by;
    await print(line`yes: the role ${role}, bound to ${to}, permits it at ${rule.prefix}\n`);
  } else if (rules === undefined) await print(`yes: ${open}\n`);
  else
    await print(
      permitted ? "yes: super: identities have full access\n" : "no: no rule permits it\n",
    );
  return permitted ? exitCodes.ok : exitCodes.denied;
}

function noteUnread(error: unknown): undefined {
  if (!hasCode(error, "PERMISSION_DENIED")) throw error;
  note("you may not read the table of stores, so this answer covers only the access rules");
}

/** Implements `meridian access grant` and `meridian access revoke`. */
export async function change(
  action: "grant" | "revoke",
  identity: string,
  path: string | undefined,
  options: GrantOptions,
): Promise<ExitCode> {
  const { role, verbs: given, from, force } = options;
  const { verbs: all } = await import("@meridian/tree");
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
  if (action === "grant") noteWildcard(path);
  const { grantAccess, revokeAccess } = await import("@meridian/admin");
  const edit = action === "grant" ? grantAccess : revokeAccess;
  const rules = await withMeridian(options, (meridian) => {
    return edit(meridian, { identity, role, rule }, { force });
  });
  const permits = permitsIn(rules).filter(({ to }) => to === identity);
  await report(permits, options.output);
  return exitCodes.ok;
}

async function report(permits: readonly Permit[], output: Output): Promise<void> {
  if (output === "json") await printJson({ permits: permits.map(jsonOf) });
  else await print(fittingTable(columns, permits, terminalWidth()));
}

function permitsIn(rules: AccessTable | undefined): readonly Permit[] {
  return (rules?.bindings ?? []).flatMap(({ role, to }) => {
    return to.flatMap((identity) => {
      return (rules?.roles[role] ?? []).map((rule) => ({ role, rule, to: identity }));
    });
  });
}

async function tell(permits: readonly Permit[], rules: AccessTable | undefined): Promise<void> {
  if (rules === undefined) note(open);
  else await print(fittingTable(columns, permits, terminalWidth()));
}

function jsonOf({ role, rule, to }: Permit): object {
  const { prefix, verbs, regions } = rule;
  return { identity: to, verbs, path: prefix, role, regions: regions ?? null };
}
