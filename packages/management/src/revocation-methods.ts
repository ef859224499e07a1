import {
  addressFor,
  lockoutByName,
  lockoutBySerial,
  reinstateCertificate,
  revocationOf,
  revocations,
  revokeCertificate,
} from "@meridian/admin";
import { type Caller, type ManagementHandlers, parseIdentity } from "@meridian/transport";
import { revocationsPath, serialTarget, unmatchedIdentity } from "@meridian/tree";
import { blocked } from "@meridian/wire";
import type { TreeContext } from "./admin-context.ts";
import { requireAdmin } from "./admin-role.ts";
import { CallerTree } from "./caller-tree.ts";
import { awaitWithdrawal } from "./withdrawals.ts";

/** The Admin service's methods for revoked certificates. */
export function revocationMethods(
  context: TreeContext,
): Pick<ManagementHandlers, "listRevocations" | "revokeCertificate" | "reinstateCertificate"> {
  return {
    async listRevocations({ options }, caller) {
      return { revocations: await revocations(new CallerTree(context, caller, options)) };
    },
    async revokeCertificate({ target: given, reason, force, options }, caller) {
      requireAdmin(caller, "revocations");
      const target = targetOf(given);
      const unchecked: string[] = [];
      const obstacle = force ? undefined : await obstacleTo(target, context, caller, unchecked);
      if (obstacle !== undefined) throw blocked(`${obstacle}, or set force`);
      const atMs = Math.floor(context.clock.wallMs());
      const entry = revocationOf({ target, atMs, reason: reason || undefined, force });
      const list = await revokeCertificate(new CallerTree(context, caller, options), entry);
      const unconfirmed = await awaitWithdrawal(context, caller, revocationsPath);
      return { revocations: list, unchecked, unconfirmed };
    },
    async reinstateCertificate({ target, options }, caller) {
      const tree = new CallerTree(context, caller, options);
      return { revocations: await reinstateCertificate(tree, targetOf(target)) };
    },
  };
}

/** Spells a serial number as the list has it. The tree refuses a target that is not valid. */
function targetOf(text: string): string {
  return (text.startsWith("serial:") ? serialTarget(text) : undefined) ?? text;
}

/** Explains why a revocation would lock its caller or a node out, or have no effect. */
async function obstacleTo(
  target: string,
  { topology, self, serialAt }: TreeContext,
  caller: Caller,
  unchecked: string[],
): Promise<string | undefined> {
  if (caller.identities?.includes(target) === true)
    return `revoking ${target} would lock you out: ask another admin to revoke it`;
  const identity = parseIdentity(target);
  if (identity === undefined) {
    if (serialAt === undefined || serialTarget(target) === undefined) return undefined;
    return await lockoutBySerial(target, topology(), {
      serialOf: (node) => serialAt(addressFor(node, self.region)),
      onUnchecked: (node) => unchecked.push(node),
    });
  }
  // The tree takes a node's identity only by force, and then does not check its platform.
  const fault = unmatchedIdentity(target, {
    wildcards: false,
    platform: caller.identity?.platform,
  });
  if (fault !== undefined) return `${fault}; correct the name`;
  return identity.role === "node" ? lockoutByName(identity.name, topology()) : undefined;
}
