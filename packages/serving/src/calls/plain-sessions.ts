import {
  isSameSecret,
  type Operation,
  type Session,
  type Tree,
  validatePath,
} from "@meridian/tree";
import { type Encodable, type IResponse, type ISessionCall, SessionStep } from "@meridian/wire";
import type { Clock } from "../clock.ts";
import type { Principal } from "../pipeline/call.ts";
import { noLeader } from "../redirect.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";
import type { UnnumberedOutcome, Writes } from "../writes/writes.ts";
import { type SessionName, sessionNamed } from "./call-digests.ts";

/** A caller's use of a session. */
export interface SessionUse {
  /** The session's string. */
  readonly session: string;
  readonly principal: Principal;
  readonly deadlineAtMs: number;
  /** See `UnaryOperation`. */
  readonly isGone?: (() => boolean) | undefined;
  /** See `UnaryOperation`. */
  readonly isForwarded?: boolean | undefined;
}

/** The refusal of a string that OpenSession has not made. */
export const notASession: Refusal = {
  code: "BAD_ARGUMENTS",
  message: "expected the string of a session, as OpenSession returns it",
};

const ended: Refusal = { code: "SESSION_EXPIRED", message: "the session has ended: open another" };
/** The new home of some of the session's nodes may take over without hearing of a renewal. */
const leaving: Refusal = {
  code: "MOVED",
  message: "znodes of the session are moving",
  retryAfterMs: 50,
};
const defaultTimeoutMs = 10_000;

/**
 * Serves the sessions of plain calls, at the cluster that owns their zone. Such a session has no
 * stream: each call names it, at any member.
 */
export class PlainSessions {
  readonly #member: ServingNode;
  readonly #writes: Writes;
  readonly #clock: Clock;
  readonly #grant: (timeoutMs: number) => number;

  /** `grant` returns the timeout that a session gets for the one that it asks for. */
  constructor(member: ServingNode, writes: Writes, clock: Clock, grant: (ms: number) => number) {
    this.#member = member;
    this.#writes = writes;
    this.#clock = clock;
    this.#grant = grant;
  }

  /** Opens, confirms, renews or closes a session. */
  async answer(call: ISessionCall, use: SessionUse): Promise<Encodable<IResponse>> {
    const name = sessionNamed(use.session, use.principal.identities);
    const outcome = name === undefined ? notASession : await this.#step(call, name, use);
    if (typeof outcome !== "number") return { error: encodeRefusal(outcome) };
    return { index: this.#member.tree.appliedIndex, count: { count: outcome } };
  }

  /** The id of the session on whose behalf a caller writes to some paths, or why it may not. */
  async ownerFor(paths: readonly string[], use: SessionUse): Promise<number | Refusal> {
    const name = sessionNamed(use.session, use.principal.identities);
    if (name === undefined) return notASession;
    const foreign = this.#refuseForeign(name, paths);
    if (foreign !== undefined) return foreign;
    const isKnown = this.#member.tree.session(name.id) !== undefined;
    const found = isKnown ? this.#find(name) : await this.#findCurrent(name, use);
    return "code" in found ? found : found.id;
  }

  /** Returns the session's timeout, or 0 once it is closed. */
  async #step(call: ISessionCall, name: SessionName, use: SessionUse): Promise<number | Refusal> {
    const { step, path, timeoutMs } = call;
    // A session must not run out while its zone is moving, although no renewal is confirmed then.
    if (step === SessionStep.RENEW && !("code" in this.#find(name))) this.#member.touch(name.id);
    const refusal = this.#refuseForeign(name, [path]) ?? this.#refuseZone(name, use);
    if (refusal !== undefined) return refusal;
    if (step === SessionStep.OPEN)
      return await this.#open(name, timeoutMs || defaultTimeoutMs, use);
    if (step === SessionStep.RENEW) return await this.#renew(name, use);
    const found = await this.#findCurrent(name, use);
    if (step !== SessionStep.CLOSE) return "code" in found ? found : found.timeoutMs;
    if ("code" in found && found !== ended) return found;
    if (this.#member.tree.session(name.id) === undefined) return 0;
    return (await this.#submit({ kind: "close-session", session: name.id }, use)) ?? 0;
  }

  async #open(
    { id: session, secret }: SessionName,
    askedMs: number,
    use: SessionUse,
  ): Promise<number | Refusal> {
    const timeoutMs = this.#grant(askedMs);
    return (
      this.#writes.refuseRemembering("", "sessions") ??
      (await this.#submit({ kind: "open-session", session, secret, timeoutMs }, use)) ??
      timeoutMs
    );
  }

  /**
   * Confirms a renewal once the leader has counted it. The leader reports a session whose expiry it
   * has proposed as silent, and the barrier reveals an expiry that it has applied.
   */
  async #renew(name: SessionName, use: SessionUse): Promise<number | Refusal> {
    const member = this.#member;
    const sinceMs = this.#clock.nowMs();
    const isKnown = member.tree.session(name.id) !== undefined;
    const before = isKnown ? this.#find(name) : await this.#findCurrent(name, use);
    if ("code" in before) return before;
    const { leader } = member;
    member.touch(name.id);
    const silenceMs = await new Promise<number | undefined>((resolve) => {
      if (member.askSilence === undefined || !member.serving) resolve(undefined);
      else member.askSilence(name.id, use.deadlineAtMs, resolve);
    });
    if (silenceMs === undefined) return noLeader(member);
    const found = await this.#findCurrent(name, use);
    if ("code" in found) return found;
    if (member.tree.branchesOf(name.id).coming.length > 0) return leaving;
    // The word may be that of a deposed leader, and the barrier that of its successor.
    const isCounted =
      member.leader === leader && silenceMs <= Math.ceil(this.#clock.nowMs() - sinceMs);
    if (isCounted && silenceMs < found.timeoutMs) return found.timeoutMs;
    return { code: "NOT_LEADER", message: "the leader has not renewed the session: try again" };
  }

  /** Looks a session up in a state that is at least as new as the call. */
  async #findCurrent(name: SessionName, use: SessionUse): Promise<Session | Refusal> {
    const member = this.#member;
    const passed = await new Promise<boolean>((resolve) => {
      if (member.serving) member.barrier(use.deadlineAtMs, resolve);
      else resolve(false);
    });
    return passed ? (this.#refuseZone(name, use) ?? this.#find(name)) : noLeader(member);
  }

  #find({ id, secret }: SessionName): Session | Refusal {
    const { tree } = this.#member;
    const session = tree.session(id);
    if (session === undefined) return ended;
    if (!isSameSecret(session.secret, secret)) {
      return { code: "PERMISSION_DENIED", message: "another identity has opened this session" };
    }
    // A part of the zone has left with some of the session's nodes, where no renewal reaches them.
    const isSplit = tree.branchesOf(id).clusters.length > 0;
    return session.isOusted || isSplit ? ended : session;
  }

  /** Refuses a session whose zone this cluster does not own, or is about to hand over. */
  #refuseZone({ path }: SessionName, { principal }: SessionUse): Refusal | undefined {
    const check = { kind: "multi", operations: [{ kind: "check", path, version: -1 }] } as const;
    return refuseEventual(this.#member.tree, path) ?? this.#writes.check(check, principal);
  }

  /** Refuses paths outside a session's zone, which might move to another home without it. */
  #refuseForeign(name: SessionName, paths: readonly string[]): Refusal | undefined {
    const { tree } = this.#member;
    const own = tree.ownership(name.path);
    const foreign = paths.find((path) => {
      const { zone, cluster } = tree.ownership(path);
      const isStrict = zone.consistency === "strict" && own.zone.consistency === "strict";
      return cluster !== own.cluster || (zone !== own.zone && !isStrict);
    });
    if (foreign === undefined) return undefined;
    const prefix = own.zone.prefix.replace("{region}", () => own.cluster ?? "");
    const message =
      `the session is for zone ${prefix}, and ${foreign} is in another: ` +
      "open a session for that path";
    return { code: "BAD_ARGUMENTS", message };
  }

  async #submit(operation: Operation, use: SessionUse): Promise<Refusal | undefined> {
    const write = { operation, isDropped: use.isGone, isForwarded: use.isForwarded };
    const outcome = await new Promise<UnnumberedOutcome>((done) => {
      this.#writes.enter(write, use.deadlineAtMs, done);
    });
    if (outcome.kind !== "applied") return noLeader(this.#member);
    const { result } = outcome.applied;
    return result.kind === "failed" ? result : undefined;
  }
}

/** Refuses a session, a lock or an election at a path in an eventual zone. */
export function refuseEventual(tree: Tree, path: string): Refusal | undefined {
  if (validatePath(path) !== undefined) return undefined;
  if (tree.ownership(path).zone.consistency !== "eventual") return undefined;
  const what = `${path} is in an eventual zone, which has no sessions, locks or elections`;
  return { code: "UNSUPPORTED", message: `${what}: use a strict or regional zone` };
}
