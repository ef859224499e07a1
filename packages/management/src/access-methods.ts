import {
  accessTable,
  auditWrites,
  type Grant,
  grantAccess,
  mayWithdraw,
  judgeAccess,
  pathsAsked,
  revokeAccess,
} from "@meridian/admin";
import type { ManagementHandlers } from "@meridian/transport";
import {
  accessPath,
  type AccessRule,
  AccessRules,
  type AccessTable,
  isLockout,
  isSuper,
  unmatchedIdentity,
  unmatchedVerb,
  validatePath,
  type Verb,
  verbs,
} from "@meridian/tree";
import {
  blocked,
  type Encodable,
  hasCode,
  type IAccessPolicy,
  type IChangeAccessRequest,
  MeridianError,
} from "@meridian/wire";
import type { TreeContext } from "./admin-context.ts";
import { CallerTree } from "./caller-tree.ts";
import { awaitWithdrawal } from "./withdrawals.ts";

/** The Admin service's methods for access rules. */
export function accessMethods(
  context: TreeContext,
): Pick<
  ManagementHandlers,
  "getAccessRules" | "grantAccess" | "revokeAccess" | "testAccess" | "auditWrites"
> {
  return {
    async getAccessRules({ path, options }, caller) {
      if (path !== "") checkPath(path);
      const tree = new CallerTree(context, caller, options);
      const rules = new AccessRules(await accessTable(tree), tree.directory.regions);
      if (path === "") return policyOf(rules.table);
      const paths = pathsAsked(path, rules.regions);
      return policyOf(rules.table, (rule) => paths.some((it) => rules.covers(rule, it)));
    },
    async grantAccess(request, caller) {
      const { rule, role, force, options } = request;
      if (rule === undefined ? role === "" : rule.verbs.length === 0) {
        throw new MeridianError("BAD_ARGUMENTS", "a grant needs a role, or a rule with verbs");
      }
      const tree = new CallerTree(context, caller, options);
      const before = await accessTable(tree);
      const table = await grantAccess(tree, grantOf(request), {
        force,
        regions: tree.directory.regions,
      }).catch(blockLockout);
      const unconfirmed = mayWithdraw(before, table)
        ? await awaitWithdrawal(context, caller, accessPath)
        : [];
      return { ...policyOf(table), unconfirmed };
    },
    async revokeAccess(request, caller) {
      const { force, options } = request;
      const tree = new CallerTree(context, caller, options);
      const table = await revokeAccess(tree, grantOf(request), {
        force,
        regions: tree.directory.regions,
      }).catch(blockLockout);
      return {
        ...policyOf(table),
        unconfirmed: await awaitWithdrawal(context, caller, accessPath),
      };
    },
    async auditWrites({ paths, options }, caller) {
      const tree = new CallerTree(context, caller, options);
      return policyOf(await auditWrites(tree, paths).catch(blockLockout));
    },
    async testAccess({ identities, verb, path, options }, caller) {
      checkPath(path);
      identities.forEach(checkIdentity);
      const question = { identities, verb: verbOf(verb), path };
      const tree = new CallerTree(context, caller, options);
      const { by, ...verdict } = await judgeAccess(tree, question, tree.directory.regions);
      return { ...verdict, by: by && { name: by.role, rules: [by.rule], identities: [by.to] } };
    },
  };
}

function grantOf({ identity, role, rule }: IChangeAccessRequest): Grant {
  return {
    identity,
    role: role || undefined,
    rule: rule && {
      prefix: rule.prefix,
      verbs: rule.verbs.length === 0 ? verbs : rule.verbs.map(verbOf),
      ...(rule.regions.length > 0 && { regions: rule.regions }),
    },
  };
}

/** With `isShown`, the roles have only the rules that pass it. */
function policyOf(
  table: AccessTable | undefined,
  isShown?: (rule: AccessRule) => boolean,
): Encodable<IAccessPolicy> {
  if (table === undefined) return { isOpen: true };
  const roles = Object.entries(table.roles).flatMap(([name, all]) => {
    const rules = isShown ? all.filter(isShown) : all;
    const identities = table.bindings.flatMap(({ role, to }) => (role === name ? to : []));
    return isShown === undefined || rules.length > 0 ? [{ name, rules, identities }] : [];
  });
  const groups = Object.entries(table.groups ?? {}).map(([name, identities]) => {
    return { name, identities };
  });
  const { audit: audited, graceMs } = table;
  return { roles, groups, audited, graceMs, json: JSON.stringify(table) };
}

function verbOf(text: string): Verb {
  const fault = unmatchedVerb(text);
  if (fault !== undefined) throw new MeridianError("BAD_ARGUMENTS", fault);
  return text as Verb;
}

/** The tree calls a lockout a bad argument, but the request is well formed. */
function blockLockout(error: unknown): never {
  if (!hasCode(error, "BAD_ARGUMENTS")) throw error;
  const { description: message, hint } = error;
  throw isLockout({ hint }) ? blocked(message) : error;
}

function checkIdentity(identity: string): void {
  const fault = isSuper([identity]) ? undefined : unmatchedIdentity(identity, { wildcards: true });
  if (fault !== undefined) throw new MeridianError("BAD_ARGUMENTS", fault);
}

function checkPath(path: string): void {
  const fault = validatePath(path);
  if (fault !== undefined) throw new MeridianError("BAD_PATH", fault);
}
