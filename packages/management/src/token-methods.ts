import { editTable, readTable } from "@meridian/admin";
import { type IssuedToken, parseIssuedTokens } from "@meridian/security/issued-tokens";
import { type Caller, isIdentityPart, type ManagementHandlers } from "@meridian/transport";
import { tokensPath } from "@meridian/tree";
import {
  blocked,
  type Encodable,
  type IIssuedToken,
  type IIssueTokenRequest,
  type IStepOptions,
  MeridianError,
} from "@meridian/wire";
import type { TreeContext } from "./admin-context.ts";
import { requireAdmin } from "./admin-role.ts";
import { CallerTree } from "./caller-tree.ts";
import { awaitWithdrawal } from "./withdrawals.ts";

const tokensMax = 1_000;
const groupsMax = 16;
const daysMax = 3_650;
const defaultDays = 365;
const dayMs = 86_400_000;

/** The Admin service's methods for the bearer tokens that the platform issues. */
export function tokenMethods(
  context: TreeContext,
): Pick<ManagementHandlers, "issueToken" | "listTokens" | "revokeToken"> {
  /** Only servers may write the table, so the node acts in its own name for an admin. */
  const treeFor = (caller: Caller, options: IStepOptions | undefined): CallerTree => {
    requireAdmin(caller, "bearer tokens");
    return new CallerTree(context, caller, options, ["super:node"]);
  };
  return {
    async issueToken(request, caller) {
      const tree = treeFor(caller, request.options);
      const { text, kept } = newToken(context, request);
      await edit(tree, (known) => {
        if (known.some(({ name }) => name === kept.name)) {
          const message = `the bearer token ${kept.name} exists: revoke it, or use another name`;
          throw new MeridianError("NODE_EXISTS", message);
        }
        if (known.length < tokensMax) return [...known, kept];
        throw blocked(
          `a platform keeps at most ${tokensMax} bearer tokens: revoke the unused ones`,
        );
      });
      return { issued: viewOf(kept), bearerToken: text };
    },
    async listTokens({ options }, caller) {
      const tree = treeFor(caller, options);
      return { tokens: tokensIn(await readTable(tree, tokensPath, {})).map(viewOf) };
    },
    async revokeToken({ name, options }, caller) {
      const left = await edit(treeFor(caller, options), (known) => {
        const others = known.filter((token) => token.name !== name);
        if (others.length < known.length) return others;
        throw new MeridianError("NO_NODE", `the platform has issued no bearer token ${name}`);
      });
      const unconfirmed = await awaitWithdrawal(context, caller, tokensPath);
      return { tokens: left.map(viewOf), unconfirmed };
    },
  };
}

function newToken(
  { issuingKey, clock, randomBytes, self }: TreeContext,
  { name, groups, days }: IIssueTokenRequest,
): { readonly text: string; readonly kept: IssuedToken } {
  const wrong = [name, ...groups].find((part) => !isIdentityPart(part));
  if (wrong !== undefined) {
    const rule = "at most 63 lower-case letters, digits, dots, dashes and underscores";
    throw new MeridianError("BAD_ARGUMENTS", `names must consist of ${rule}; found "${wrong}"`);
  }
  if (groups.length > groupsMax || days > daysMax) {
    const limits = `at most ${groupsMax} user groups and ${daysMax} days`;
    throw new MeridianError("BAD_ARGUMENTS", `a bearer token has ${limits}`);
  }
  if (issuingKey === undefined) {
    throw blocked(`${self.node} issues no bearer tokens: set \`tokens.issuingKey\` on all nodes`);
  }
  const createdMs = Math.floor(clock.wallMs());
  const expiresMs = createdMs + (days || defaultDays) * dayMs;
  return issuingKey.issue({ name, groups, createdMs, expiresMs }, randomBytes);
}

/** Changes the table, and lets this node's mirror catch up, so that the change binds here first. */
async function edit(
  tree: CallerTree,
  change: (known: readonly IssuedToken[]) => readonly IssuedToken[],
): Promise<readonly IssuedToken[]> {
  const written = await editTable(tree, tokensPath, {}, (node) => change(tokensIn(node)));
  // The change is committed, so the caller must get its secret even if the mirror lags.
  await Promise.allSettled([tree.exists(tokensPath, { consistency: "regional" })]);
  return written;
}

/** Old data may have a client's own node at the path. No node accepts that. */
function tokensIn(node: { readonly data: Uint8Array } | undefined): readonly IssuedToken[] {
  const table = node === undefined ? [] : parseIssuedTokens(node.data);
  return typeof table === "string" ? [] : table;
}

function viewOf({ name, groups, createdMs, expiresMs }: IssuedToken): Encodable<IIssuedToken> {
  return { name, groups, createdMs, expiresMs };
}
