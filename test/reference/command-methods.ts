import * as wire from "@meridian/wire";
import type { Command } from "commander";

import { code, entry, prose } from "./markdown.ts";

/**
 * How a program does what a command does: the gRPC methods, of `Admin` unless they name their
 * service, or the reason why there are none.
 */
export type Counterpart = readonly string[] | { readonly reason: string };

const files = { reason: "It reads or writes only the operator's own files." };
const archive = { reason: "The backups are in the operator's own files or buckets." };
const foreign = { reason: "It connects to another system with the operator's credentials." };
const local = { reason: "It runs a process on the operator's machine." };
const load = { reason: "It is a client that puts load on the platform from where it runs." };
const model = { reason: "It computes a forecast from `Topology`, `Status` and `Usage`." };
const stopped = { reason: "It works on the data directory of a stopped node." };
const key = { reason: "It needs the private key of the CA, which no node has." };
const tokenFile = { reason: "It edits the file `tokens.secrets`. See `IssueToken` instead." };
const [get, set] = ["Coordination/Get", "Coordination/Set"];

/** Every command. `faultsOfCounterparts` names those that are missing. */
const counterparts: Readonly<Record<string, Counterpart>> = {
  dev: local,
  server: local,
  get: [get],
  exists: ["Coordination/Exists"],
  stat: ["Coordination/Exists"],
  ls: ["Coordination/Children"],
  sync: ["Coordination/Sync"],
  set: [set],
  put: [set, "Coordination/Create"],
  create: ["Coordination/Create"],
  delete: ["Coordination/Delete"],
  multi: ["Coordination/Multi"],
  watch: ["Coordination/Watch"],
  changes: ["Changes/Follow"],
  lock: ["Recipes/Lock"],
  elect: ["Recipes/Campaign"],
  "zone ls": ["Zones"],
  "zone show": ["Zones"],
  "zone put": ["PutZone"],
  "zone plan": ["PlanZone"],
  "zone move": ["MoveZone"],
  "zone rm": ["RemoveZone"],
  "region add": ["AddRegion"],
  "region remove": ["RemoveRegion"],
  "group ls": ["PlatformStatus", "Zones"],
  "group add": ["AddGroup"],
  "group remove": ["RemoveGroup"],
  "store create": ["CreateStore"],
  "store set": ["SetStore"],
  "store restore": ["RestoreStore"],
  "store ls": ["Stores"],
  "store show": ["Stores"],
  "store move": ["MoveZone"],
  "store rm": ["RemoveStore", "PlanStoreRemoval"],
  "homes ls": ["ListHomes"],
  "homes show": ["GetHome"],
  "homes create": ["CreateHome"],
  "homes move": ["MoveHome"],
  counter: ["Recipes/Add", "Recipes/GetCounter"],
  elements: [get, set],
  fields: [get, set],
  siblings: [get],
  resolve: [get, set],
  "journal ls": ["ListJournal"],
  "journal show": ["ListJournal"],
  "journal restore": ["RestoreJournalEntry"],
  receipts: ["ListProvisionalWrites"],
  "quota ls": ["ListQuotas"],
  "quota set": ["SetQuota"],
  "quota rm": ["RemoveQuota"],
  dashboard: local,
  events: ["FollowEvents"],
  check: load,
  cost: ["Usage"],
  debug: ["Diagnostics", "Status", "Members", "Doors", "Usage", "Events", "Stores"],
  "log-level": ["SetLogLevel", "Status"],
  status: ["PlatformStatus"],
  topology: ["Topology"],
  zones: ["Zones"],
  sessions: ["Sessions"],
  "sessions end": ["EndSession"],
  doors: ["Doors"],
  lag: ["PlatformStatus"],
  "global transfer": ["TransferLeadership"],
  "global force-promote": ["ForcePromote"],
  "global hold": ["HoldLeadership"],
  "global release": ["HoldLeadership", "StandForElection"],
  "member list": ["Members"],
  "member add": ["ChangeMembers"],
  "member promote": ["ChangeMembers"],
  "member demote": ["ChangeMembers"],
  "member remove": ["ChangeMembers"],
  "member recover": stopped,
  "chaos kill": ["LocalPlatform/Kill"],
  "chaos restart": ["LocalPlatform/Restart"],
  "chaos partition": ["LocalPlatform/Partition"],
  "chaos heal": ["LocalPlatform/Heal"],
  "chaos delay": ["LocalPlatform/Delay"],
  "chaos show": ["LocalPlatform/Inspect"],
  "gameday run": load,
  "gameday ls": files,
  "gameday show": files,
  "backup key": files,
  "backup create": ["Changes/Follow", "ReportBackup"],
  "backup ls": archive,
  "backup verify": archive,
  "backup prune": archive,
  "backup forget": ["ForgetBackup"],
  "backup restore": archive,
  import: foreign,
  "migrate plan": foreign,
  "migrate follow": foreign,
  "migrate verify": foreign,
  "migrate cutover": foreign,
  "migrate status": [get],
  "backends check": foreign,
  "backends switch": ["ChangeAuthority"],
  "backends hold": ["ChangeAuthority"],
  "backends release": ["ChangeAuthority"],
  "fleet init": files,
  "fleet check": files,
  "fleet render": files,
  "fleet diff": { reason: "It compares the operator's fleet file with the platform." },
  "fleet ready": ["PlatformStatus"],
  "fleet upgrade": { reason: "It restarts each node with the operator's own command." },
  "fleet finalize": ["FinalizeUpgrade"],
  "plan latency": model,
  "plan lose": model,
  "plan grow": model,
  dns: local,
  scale: { reason: "It starts and stops nodes with the operator's own commands." },
  "certs init": files,
  "certs issue": key,
  "certs renew": key,
  "certs key": files,
  "certs unseal": files,
  "certs retire-key": ["RetireKey"],
  "certs show": files,
  "certs revoke": ["RevokeCertificate"],
  "certs revoked": ["ListRevocations"],
  "certs reinstate": ["ReinstateCertificate"],
  "context add": files,
  "context use": files,
  "context rm": files,
  "context ls": files,
  "token create": tokenFile,
  "token rm": tokenFile,
  "token ls": tokenFile,
  "token issue": ["IssueToken"],
  "token issued": ["ListTokens"],
  "token revoke": ["RevokeToken"],
  "access ls": ["GetAccessRules"],
  "access grant": ["GrantAccess"],
  "access revoke": ["RevokeAccess"],
  "access confirm": ["Coordination/Delete"],
  "access test": ["TestAccess"],
  "access who": ["GetAccessRules"],
  audit: ["Audit", "AuditWrites"],
  "bench run": load,
  "bench compare": load,
  completion: { reason: "It prints a script for the operator's shell." },
};

/** Names each command without a method or a reason, and each row that names nothing real. */
export function faultsOfCounterparts(
  program: Command,
  rows: Readonly<Record<string, Counterpart>> = counterparts,
): readonly string[] {
  const commands = commandsBelow(program);
  const methods = new Set(
    Object.entries(wire)
      .filter(([name]) => name.endsWith("Service"))
      .flatMap(([, service]) => Object.values(service as Record<string, { path: string }>))
      .map(({ path }) => path.replace(/^\/meridian\.v1\.(?:Admin\/)?/, "")),
  );
  const isStated = (row: Counterpart = []): boolean =>
    ("reason" in row ? row.reason : row).length > 0;
  return [
    ...commands
      .filter((name) => !isStated(rows[name]))
      .map((name) => `\`meridian ${name}\` has neither a method nor a reason`),
    ...Object.entries(rows).flatMap(([name, row]) => {
      if (!commands.includes(name)) return [`there is no command \`meridian ${name}\``];
      const unknown = "reason" in row ? [] : row.filter((method) => !methods.has(method));
      return unknown.map((method) => `\`meridian ${name}\` names ${method}, which is no method`);
    }),
  ];
}

/**
 * The lists of admin-api.md: the commands with their methods, and the others by reason.
 * @throws {Error} if `counterparts` has a fault.
 */
export function counterpartSections(program: Command): Record<"commands" | "commandsOnly", string> {
  const faults = faultsOfCounterparts(program);
  if (faults.length > 0) throw new Error(`test/reference/command-methods.ts: ${faults.join("; ")}`);
  const withMethods: string[] = [];
  const byReason = new Map<string, string[]>();
  for (const [name, row] of Object.entries(counterparts)) {
    if ("reason" in row)
      byReason.set(row.reason, [...(byReason.get(row.reason) ?? []), code(name)]);
    else withMethods.push(entry(code(name), [], row.map(code).join(", ")));
  }
  const only = [...byReason].map(([reason, names]) => entry(names.join(", "), [], prose(reason)));
  return { commands: withMethods.join("\n"), commandsOnly: only.join("\n") };
}

/** The commands that do something: those without subcommands, and those with options. */
function commandsBelow(parent: Command, prefix = ""): readonly string[] {
  const visible = parent.createHelp().visibleCommands(parent);
  return visible.flatMap((command) => {
    if (command.name() === "help") return [];
    const name = `${prefix}${command.name()}`;
    const below = commandsBelow(command, `${name} `);
    return below.length === 0 || command.options.length > 0 ? [name, ...below] : below;
  });
}
