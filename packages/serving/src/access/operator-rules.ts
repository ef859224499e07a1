import { type AdminHandlers, type Caller, methodRules } from "@meridian/transport";
import {
  type AccessRules,
  isAdministrator,
  isSuper,
  refuseByRules,
  type StoreGuard,
  systemPath,
} from "@meridian/tree";
import { AdminService, MeridianError } from "@meridian/wire";
import { isFinal } from "../clusters/remote-tree.ts";
import type { Refusal } from "../refusal.ts";
import { type OperatorCall, operatorCalls } from "./operator-calls.ts";

/** A node's access rules: undefined if the platform has none, "unknown" until they are loaded. */
export type KnownRules = AccessRules | "unknown" | undefined;

/** Records an operator call that may have changed something, or that access rules have refused. */
export type OperatorAudit = (
  act: {
    readonly action: string;
    readonly path: string;
    readonly isRefused: boolean;
    readonly reason?: string;
  },
  caller: Caller,
) => void;

/** If a handler is guarded or audited, its last parameter is the caller. */
type Handler = (...parameters: readonly unknown[]) => unknown;
type Handlers = Record<string, object | undefined>;

/** Authorizes and audits operator calls, as `operatorCalls` describes. */
export function withOperatorRules(
  admin: AdminHandlers,
  rules: () => KnownRules,
  audit: OperatorAudit = () => undefined,
  guard: () => StoreGuard | undefined = () => undefined,
  outdated: (identities: readonly string[]) => Refusal | undefined = () => undefined,
): AdminHandlers {
  const given: Handlers = { ...admin };
  const ruled: Handlers = {};
  for (const [action, call] of Object.entries(operatorCalls)) {
    const [group, name = action] = call.at ?? [];
    const owner = (group === undefined ? given : given[group]) as Handlers | undefined;
    const handler = (owner?.[name] as Handler | undefined)?.bind(owner);
    if (handler === undefined) continue;
    const target = (group === undefined ? ruled : (ruled[group] ??= {})) as Handlers;
    const named = { ...call, action, audit };
    const { effect } = methodRules.AdminService[action as keyof typeof operatorCalls];
    const recorded = effect === "none" ? handler : audited(handler, named);
    const ruling = (inner: Handler): Handler => guarded(inner, named, rules, guard, outdated);
    const { responseStream } = AdminService[action as keyof typeof operatorCalls];
    target[name] = responseStream ? guardedStream(recorded, ruling) : ruling(recorded);
  }
  return { ...admin, ...ruled };
}

type NamedCall = OperatorCall<never> & { readonly action: string; readonly audit: OperatorAudit };

/** Whether an error proves that a call had no effect. NOT_LEADER can follow a commit. */
function isTurnedDown(error: unknown): boolean {
  const code = error instanceof MeridianError ? error.code : undefined;
  return code === "CHANGE_EARLY" || code === "CHANGE_REFUSED" || isFinal(error);
}

function audited(handler: Handler, { action, subjectOf, isRoutine, audit }: NamedCall): Handler {
  if (isRoutine) return handler;
  return async (...parameters) => {
    const act = { action, path: subjectOf?.(parameters[0] as never) ?? "", isRefused: false };
    const caller = parameters.at(-1) as Caller;
    try {
      const answer = await handler(...parameters);
      audit(act, caller);
      return answer;
    } catch (error) {
      if (!isTurnedDown(error)) audit({ ...act, reason: "outcome unknown" }, caller);
      throw error;
    }
  };
}

function guarded(
  handler: Handler,
  { action, admits, isFiltered, audit }: NamedCall,
  rules: () => KnownRules,
  guard: () => StoreGuard | undefined,
  outdated: (identities: readonly string[]) => Refusal | undefined,
): Handler {
  if (admits === "anyone") return handler;
  return (...parameters) => {
    const caller = parameters.at(-1) as Caller;
    const { identities = [] } = caller;
    const known = rules();
    if (known === "unknown" && awaitsRules(identities)) throw notLoaded();
    const isExempt = admits === "tree" || (admits === "fleet" && identities.length === 0);
    const inForce = isExempt || known === "unknown" ? undefined : known;
    const ofStores = isFiltered ? undefined : guard();
    // An operator must be able to examine and recover a cut-off region.
    const isLapsing = admits === "admins" && !isAdministrator(identities);
    const refusal =
      refuseOperator(identities, inForce, admits === "tree" ? undefined : ofStores) ??
      (isLapsing ? outdated(identities)?.message : undefined);
    if (refusal === undefined) return handler(...parameters);
    audit({ action, path: "", isRefused: true }, caller);
    throw new MeridianError("PERMISSION_DENIED", refusal);
  };
}

/** A stream outlasts changes of the rules, so its caller must pass them before each message. */
function guardedStream(handler: Handler, ruling: (inner: Handler) => Handler): Handler {
  const check = ruling(() => undefined);
  return async function* stream(...parameters) {
    check(...parameters);
    for await (const message of handler(...parameters) as AsyncIterable<unknown>) {
      check(...parameters);
      yield message;
    }
  };
}

function refuseOperator(
  identities: readonly string[],
  rules: AccessRules | undefined,
  guard: StoreGuard | undefined,
): string | undefined {
  const refusal = rules && refuseByRules(rules, identities, "admin", systemPath);
  if (refusal === undefined) return guard?.refuse(identities, "admin", systemPath)?.message;
  return `${refusal.message}; an admin can allow it with \`meridian access grant\``;
}

/** Whether a caller may list a node's clients through a door's monitoring port. */
export function mayInspect(rules: KnownRules, identities: readonly string[]): boolean {
  if (rules === "unknown") return !awaitsRules(identities);
  return rules?.permits(identities, "admin", systemPath) !== false;
}

/** No rule binds a node, and a caller without any identity could pose as one. */
function awaitsRules(identities: readonly string[]): boolean {
  return identities.length > 0 && !isSuper(identities);
}

function notLoaded(): MeridianError {
  const cause = "this node has not loaded the access rules and revocations yet";
  const remedy = "try again, ask another node, or call with the certificate of a node";
  return new MeridianError("REGION_UNAVAILABLE", `${cause}: ${remedy}`);
}
