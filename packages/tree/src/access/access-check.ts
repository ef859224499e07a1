import { accessPath, quote, shell } from "@meridian/zones";
import type { AccessOperation, Command, NodeOperation } from "../command.ts";
import type { Failure } from "../failure.ts";
import type { Znode } from "../nodes/znode.ts";
import { AccessRules, isSuper } from "./access-rules.ts";
import { type AccessTable, type Verb, verbFor } from "./access-table.ts";

/** The session and identities behind a write. */
type Issuer = Pick<Command, "session" | "owner" | "identities">;

const anonymous: readonly string[] = [];

/** The permission that each kind of write requires on its path. */
export const verbsOfWrites: Readonly<Record<(NodeOperation | AccessOperation)["kind"], Verb>> = {
  create: "create",
  set: "write",
  delete: "delete",
  check: "read",
  "set-acl": "admin",
};

/** Returns a refusal if no rule permits the action, otherwise undefined. */
export function refuseByRules(
  rules: AccessRules,
  identities: readonly string[],
  verb: Verb,
  path: string,
): Failure | undefined {
  if (rules.permits(identities, verb, path)) return undefined;
  const who = identities.length === 0 ? "a caller without an identity" : identities.join(", ");
  const message = `no access rule permits ${who} to ${verb} ${quote(path)}`;
  return { code: "PERMISSION_DENIED", message };
}

/**
 * Returns a refusal if no rule permits the write. The `lock` verb permits creating ephemeral nodes,
 * and modifying or deleting those owned by the caller's session.
 */
export function refuseWrite(
  rules: AccessRules,
  { session, owner = session, identities = anonymous }: Issuer,
  operation: NodeOperation | AccessOperation,
  node: Znode | undefined,
): Failure | undefined {
  const { kind, path } = operation;
  const verb = kind === "check" ? "read" : verbFor(path, verbsOfWrites[kind]);
  const isOwn = owner !== 0 && node?.owner === owner;
  const isLock =
    kind === "create"
      ? operation.mode.startsWith("ephemeral")
      : isOwn && (kind === "set" || kind === "delete");
  if (isLock && verb !== "admin" && rules.permits(identities, "lock", path)) return undefined;
  return refuseByRules(rules, identities, verb, path);
}

const lockoutHint = "lockout";

/** Whether a `BAD_ARGUMENTS` comes from `refuseLockout`. */
export function isLockout({ hint }: Pick<Failure, "hint">): boolean {
  return hint === lockoutHint;
}

/** Refuses a new table that would lock its writer out. */
export function refuseLockout(
  table: AccessTable,
  { identities = anonymous }: Issuer,
): Failure | undefined {
  if (table.forced === true || isSuper(identities)) return undefined;
  if (new AccessRules(table).permits(identities, "admin", accessPath)) return undefined;
  const [writer = "anyone"] = identities;
  const who = identities.length === 0 ? "you, a caller without an identity" : identities.join(", ");
  const message =
    `these access rules would lock out ${who}: grant yourself admin on ${accessPath} first, ` +
    shell`for example with \`meridian access grant ${writer} / --verbs all\`, or force the ` +
    "change";
  return { code: "BAD_ARGUMENTS", message, hint: lockoutHint };
}
