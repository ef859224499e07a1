/**
 * A client that gets no answer from a zone's home offers the same write to its own region. Both
 * carry one identity, and the home's log decides which counts. Either the write itself comes first,
 * or the region's claim does, which lets the region settle its copy.
 */
import { isSuper } from "../access/access-rules.ts";
import type { Command } from "../command.ts";
import { failed } from "../failure.ts";
import type { Applied } from "../result.ts";
import { type State, unchanged } from "../state.ts";
import { claims, type WriteIdentity } from "./write-identities.ts";

/** The refusal of a write whose copy a region has claimed; undefined if none has. */
export function refuseClaimed(state: State, index: number, command: Command): Applied | undefined {
  const { id = "", region } = originalOf(command) ?? {};
  if (!state.identities.has(claims, id)) return undefined;
  const message = `${region} has taken the write provisionally, and settles it`;
  return unchanged(index, failed({ code: "UNKNOWN", message }));
}

/** Remembers a write that has been applied. One that has failed leaves its copy free to settle. */
export function rememberApplied(state: State, command: Command, { index, result }: Applied): void {
  const identity = originalOf(command);
  if (identity === undefined || result.kind === "failed") return;
  state.identities.add({ list: listOf(state, identity.region), id: identity.id, index });
}

/**
 * Succeeds if the write has not been applied, and then it never will be. Fails with NODE_EXISTS if
 * it has been applied, and with NO_NODE if this cluster cannot tell any more.
 */
export function claimWrite(
  state: State,
  index: number,
  { identities: issuer = [] }: Command,
  { id, region, after }: WriteIdentity,
): Applied {
  const { identities } = state;
  const refusal = (code: "PERMISSION_DENIED" | "NODE_EXISTS" | "NO_NODE", message: string) =>
    unchanged(index, failed({ code, message }));
  if (!isSuper(issuer)) return refusal("PERMISSION_DENIED", "only nodes may claim a write");
  if (identities.has(claims, id)) return unchanged(index);
  if (identities.has(region, id) || identities.has("", id))
    return refusal("NODE_EXISTS", "the write has been applied");
  if (after?.incarnation !== state.incarnation)
    return refusal("NO_NODE", `${state.cluster} has been restored since the write was sent`);
  if (identities.forgottenIndexOf(listOf(state, region)) > after.index)
    return refusal("NO_NODE", `${state.cluster} no longer remembers the writes of that time`);
  identities.add({ list: claims, id, index });
  return unchanged(index);
}

/** Unknown regions share a list, so that the number of lists does not depend on clients. */
function listOf(state: State, region: string): string {
  return state.regions.includes(region) ? region : "";
}

/** The identity of a write that has come to its home. */
function originalOf({ identity, operation }: Command): WriteIdentity | undefined {
  return operation.kind === "provisional" ? undefined : identity;
}
