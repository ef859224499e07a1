import { type Caller, requestCost } from "@meridian/transport";
import {
  type Attached,
  isCopy,
  isLease,
  isPlainSession,
  isSameSecret,
  isTenant,
  type Operation,
} from "@meridian/tree";
import {
  type Encodable,
  type IHello,
  type IKeepSessions,
  type IKeptSession,
  type IWelcome,
  Tier,
} from "@meridian/wire";
import { mayBringVisitors } from "../access/identities.ts";
import type { Clock } from "../clock.ts";
import type { ServingNode } from "../serving-node.ts";
import { isPassing, noLeader, notAdmitted } from "../redirect.ts";
import type { Refusal } from "../refusal.ts";
import type { Writes } from "../writes/writes.ts";
import { Redirects } from "./redirects.ts";
import { SessionHolders } from "./session-holders.ts";
import type { SessionStream } from "./session-stream.ts";

/** Range within which a session's timeout is negotiated. */
export interface TimeoutLimits {
  readonly timeoutMinMs: number;
  readonly timeoutMaxMs: number;
}

/** What a caller presents to open or resume a session. */
type Claim = Pick<IHello, "sessionId" | "secret">;

/** Maximum number of sessions that one call keeps alive. */
const keptMax = 500;

const tiers = { global: Tier.GLOBAL, regional: Tier.REGIONAL, edge: Tier.EDGE } as const;

/** Opens and resumes sessions, responding to each `hello` with a welcome or a farewell. */
export class SessionOpening {
  readonly #member: ServingNode;
  readonly #clock: Clock;
  readonly #writes: Writes;
  readonly #limits: TimeoutLimits;
  readonly #holders: SessionHolders<SessionStream>;
  readonly #redirects: Redirects;

  constructor(
    member: ServingNode,
    clock: Clock,
    random: () => number,
    writes: Writes,
    limits: TimeoutLimits,
  ) {
    this.#member = member;
    this.#clock = clock;
    this.#writes = writes;
    this.#limits = limits;
    this.#holders = new SessionHolders({
      drawNumber: () => writes.drawNumber(),
      submit: (operation, done, isDropped) => writes.submit(operation, done, isDropped),
      noLeader: () => noLeader(member),
    });
    this.#redirects = new Redirects(clock, random);
  }

  /** Opens or resumes the session for a hello, once it is admitted. */
  add(stream: SessionStream, hello: IHello): void {
    const open = (): void => {
      if (!stream.closed) this.#open(stream, hello);
    };
    // After a failover, the timeouts of these sessions are already running.
    stream.flow.run(requestCost, open, "heartbeat");
  }

  /** The stream that holds a session on this node. */
  holderOf(session: number): SessionStream | undefined {
    return this.#holders.get(session);
  }

  /** Handles an applied entry that records which stream holds a session. */
  onAttached(attached: Attached): void {
    this.#holders.onAttached(attached);
  }

  /** Releases a stream that has ended. */
  forget(stream: SessionStream): void {
    this.#holders.forget(stream);
  }

  stop(): void {
    this.#redirects.stop();
  }

  /**
   * Opens another cluster's sessions in this cluster, or resets their timeouts, when a zone with
   * their ephemeral nodes moves here. The clients then resume the sessions. Returns a refusal if
   * any session is not open.
   */
  async keep(
    { sessions, open, closed }: IKeepSessions,
    caller: Caller,
  ): Promise<Refusal | undefined> {
    const count = sessions.length + closed.length;
    if (count > keptMax) {
      const message = `expected at most ${keptMax} sessions per request, found ${count}`;
      return { code: "BAD_ARGUMENTS", message };
    }
    // Only a member that reaches its leader can confirm a renewal.
    if (sessions.length > 0 && !this.#member.vouches) return noLeader(this.#member);
    const isOpen = (kept: IKeptSession): boolean => !this.#isWithheld(kept, caller);
    const kept = await Promise.all([
      ...sessions.filter(isOpen).map((session) => this.#keep(session, open, caller)),
      ...closed.filter(isOpen).map((session) => this.#close(session)),
    ]);
    return kept.find((refusal) => refusal !== undefined);
  }

  #keep(kept: IKeptSession, isOpened: boolean, caller: Caller): Promise<Refusal | undefined> {
    const { sessionId: session, secret } = kept;
    const refusal = this.#refuse(kept);
    if (refusal !== undefined) return Promise.resolve(refusal);
    const known = this.#member.tree.session(session);
    const store = mayBringVisitors(caller) ? kept.store : "";
    if (known !== undefined && isSameSecret(known.secret, secret)) {
      if (store === "") this.#member.touch(session);
      return Promise.resolve(undefined);
    }
    if (!isOpened) return Promise.resolve(undefined);
    const terms =
      store === ""
        ? { timeoutMs: this.#timeoutOf(kept, mayBringVisitors(caller)) }
        : { timeoutMs: kept.timeoutMs, silentMs: kept.silentMs, store, isArriving: true };
    const operation = { kind: "open-session", session, secret, ...terms } as const;
    return new Promise((resolve) => {
      this.#writes.submit(operation, (outcome) => {
        if (outcome.kind !== "applied") return resolve(noLeader(this.#member));
        const { result } = outcome.applied;
        resolve(result.kind === "failed" ? result : undefined);
      });
    });
  }

  /** Ends a session that another cluster kept alive here, after its client closed it there. */
  #close(kept: IKeptSession): Promise<Refusal | undefined> {
    const refusal = this.#refuse(kept);
    const { sessionId: session, secret } = kept;
    const known = this.#member.tree.session(session);
    if (refusal !== undefined || known === undefined) return Promise.resolve(refusal);
    if (!isSameSecret(known.secret, secret)) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      this.#writes.submit({ kind: "close-session", session, isWhole: true }, ({ kind }) => {
        resolve(kind === "applied" ? undefined : noLeader(this.#member));
      });
    });
  }

  /** Only the home of a store that is not moving may confirm or deny one of its sessions. */
  refuseUnsettled(store: string | undefined, id?: string): Refusal | undefined {
    const { stores } = this.#member.tree;
    const message = stores.refuseDoor(id) ?? (store ? stores.refuseWrite(store) : undefined);
    if (message !== undefined) return { code: "NOT_LEADER", message };
    if (!store || stores.passageOf(store) === "settled") return undefined;
    return { code: "NOT_LEADER", message: `the store at ${store} is moving, or has moved` };
  }

  #open(stream: SessionStream, hello: IHello): void {
    const { tree, takesPart, place } = this.#member;
    const unfit = refuseGreeting(hello, place);
    if (unfit !== undefined) return stream.farewell(unfit);
    if (!takesPart) return this.#redirect(stream, hello, notAdmitted(this.#member));
    const gone = tree.stores.refuseDoor(hello.storeId);
    if (gone !== undefined) return stream.farewell({ code: "NOT_LEADER", message: gone });
    if (hello.sessionId === 0) return this.#welcome(stream, hello);
    const refusal = this.#refuse(hello);
    if (refusal !== undefined) {
      if (isPassing(refusal)) return this.#redirect(stream, hello, refusal);
      return stream.farewell(refusal);
    }
    const { identities = [] } = stream.peer;
    // A door names its own root. Without TLS, it has no identity at another node.
    const claimed = stream.peer.door === undefined && isTenant(identities) ? hello.store : "";
    const unsettled =
      tree.stores.guard?.refuse(identities, "lock", claimed) ??
      this.refuseUnsettled(hello.store, hello.storeId);
    if (unsettled !== undefined) return stream.farewell(unsettled);
    if (tree.session(hello.sessionId) !== undefined) return this.#resume(stream, hello);
    if (hello.create) return this.#create(stream, hello);
    // This node may just be lagging, so check with the leader before declaring a session expired.
    const deadlineAtMs = this.#clock.nowMs() + this.grant(hello.timeoutMs);
    this.#member.barrier(deadlineAtMs, (passed) => {
      if (stream.closed) return;
      if (passed) this.#resume(stream, hello);
      else stream.farewell(noLeader(this.#member));
    });
  }

  #redirect(stream: SessionStream, hello: IHello, refusal: Refusal): void {
    this.#redirects.refuse(stream, refusal, hello.timeoutMs, () => this.add(stream, hello));
  }

  #resume(stream: SessionStream, hello: IHello): void {
    const known = this.#member.tree.session(hello.sessionId);
    const unsettled = this.refuseUnsettled(known?.store || hello.store, hello.storeId);
    if (unsettled !== undefined) return stream.farewell(unsettled);
    const isForeign = known?.store !== "" && hello.store !== "" && known?.store !== hello.store;
    // A door that resumes a session to close it must show its clients a state without it.
    if (known === undefined || isForeign)
      return stream.farewell(expired(hello), this.#member.tree.appliedIndex);
    if (isSameSecret(known.secret, hello.secret)) return this.#welcome(stream, hello);
    stream.farewell(wrongSecret(hello));
  }

  #create(stream: SessionStream, hello: IHello): void {
    if (this.#isOfOtherTenant(hello, stream.peer)) return stream.farewell(wrongSecret(hello));
    const crowded = this.#writes.refuseRemembering(hello.store, "sessions");
    if (crowded !== undefined) return stream.farewell(crowded);
    const operation: Operation = {
      kind: "open-session",
      session: hello.sessionId,
      secret: hello.secret,
      timeoutMs: this.#timeoutOf(hello, isCopy(hello) && mayBringVisitors(stream.peer)),
      store: isCopy(hello) ? "" : hello.store,
      storeId: hello.storeId,
    };
    // The stream's requests wait for the outcome: the session may already exist with another
    // secret, and this node may not have seen it yet.
    this.#writes.submit(operation, (outcome) => {
      if (stream.closed) return;
      if (outcome.kind !== "applied") return stream.farewell(noLeader(this.#member));
      const { result } = outcome.applied;
      if (outcome.applied.isOpened === true) stream.onOpened();
      if (result.kind !== "failed") return this.#welcome(stream, hello);
      const refusal = result.code === "BAD_ARGUMENTS" ? wrongSecret(hello) : result;
      stream.farewell(this.refuseUnsettled(hello.store, hello.storeId) ?? refusal);
    });
  }

  #refuse(hello: Claim): Refusal | undefined {
    const { place, serving } = this.#member;
    if (place.tier === "edge") {
      const message = "an edge does not support sessions: send hello with session id 0";
      return { code: "UNSUPPORTED", message, hint: place.cluster };
    }
    if (hello.secret.byteLength !== 16 || hello.sessionId > 2 ** 52) {
      const message = "expected a session id of 1 .. 2^52 and a secret of 16 bytes";
      return { code: "BAD_ARGUMENTS", message };
    }
    return serving ? undefined : noLeader(this.#member);
  }

  /**
   * A lease's secret does not authenticate the caller. Under access rules, only the etcd door knows
   * the lease's owner. The secret of a plain call's session proves nothing without its opener's
   * identity.
   */
  #isWithheld(claim: Claim, caller: Partial<Caller>): boolean {
    if (this.#isOfOtherTenant(claim, caller)) return true;
    const { tree } = this.#member;
    const session = tree.session(claim.sessionId);
    if (session === undefined) return false;
    const isBound = isPlainSession(session) || (tree.rules !== undefined && isLease(session));
    return isBound && !mayBringVisitors(caller);
  }

  /**
   * Whether a tenant claims a session that a guarded root denies it. That includes every lease:
   * its secret follows from its id, and a new one that names no store would appear in all of them.
   */
  #isOfOtherTenant(claim: Claim, { identities = [], door }: Partial<Caller>): boolean {
    const { tree } = this.#member;
    const { guard } = tree.stores;
    if (guard === undefined || !isTenant(identities)) return false;
    if (guard.roots.length + guard.closedRoots.length === 0) return false;
    const session = tree.session(claim.sessionId);
    if (isLease(session ?? claim)) return true;
    const isDenied = (path: string): boolean => Boolean(guard.refuse(identities, "lock", path));
    if (session === undefined) return false;
    if (isCopy(session)) return tree.values.ownsSome(session.id, isDenied);
    // A door resumes only the sessions of its own root.
    return door === undefined && isDenied(session.store);
  }

  /**
   * A timeout that another cluster has granted is never shortened: the client relies on it,
   * whatever this node's file says, and a lease may be longer than any session.
   */
  #timeoutOf({ timeoutMs }: IKeptSession | IHello, isGranted: boolean): number {
    return Math.max(isGranted ? timeoutMs : 0, this.grant(timeoutMs));
  }

  #welcome(stream: SessionStream, hello: IHello): void {
    const { sessionId, awaitsAttachment } = hello;
    if (this.#isWithheld(hello, stream.peer)) return stream.farewell(wrongSecret(hello));
    const session = this.#member.tree.session(sessionId);
    const welcome = (): void => {
      const { tree } = this.#member;
      stream.welcome({
        ...identityOf(this.#member),
        zonesVersion: tree.zones().version,
        sessionId,
        timeoutMs: session?.timeoutMs ?? 0,
        appliedSequence: session?.appliedSequence ?? 0,
        hasWholeReads: true,
        identitiesAfter: stream.identitiesAfter,
        ...(awaitsAttachment && { index: tree.appliedIndex, branches: tree.branchesOf(sessionId) }),
        ...(awaitsAttachment && { jumps: tree.jumps, attachment: stream.attachment }),
      });
    };
    if (session === undefined) return welcome();
    if (!this.#holders.take(stream, session, awaitsAttachment ? welcome : undefined)) return;
    this.#member.touch(sessionId);
    if (!awaitsAttachment) welcome();
  }

  /** The timeout that a session gets for the one that it asks for. */
  grant(timeoutMs: number): number {
    const { timeoutMinMs, timeoutMaxMs } = this.#limits;
    return Math.min(Math.max(timeoutMs, timeoutMinMs), timeoutMaxMs);
  }
}

/** The part of a welcome that identifies the node and its cluster. */
export function identityOf(member: ServingNode): Encodable<IWelcome> {
  const { place, incarnation, leader = "" } = member;
  const { cluster, region, node, tier } = place;
  return { cluster, incarnation, region, node, tier: tiers[tier], leader };
}

/** Refuses a client that is too old, or that has reached another cluster than it means. */
function refuseGreeting(hello: IHello, place: ServingNode["place"]): Refusal | undefined {
  // Such a client would go on renewing a lock here after its zone has moved to a group.
  if (!hello.knowsGroups) {
    const cause = "this SDK is too old, as its hello lacks `knows_groups`";
    return { code: "UNSUPPORTED", message: `${cause}: upgrade it to 0.6.0 or later` };
  }
  if (!hello.cluster || hello.cluster === place.cluster) return undefined;
  const message = `an address of ${hello.cluster} leads to ${place.node}: check its DNS record`;
  return { code: "REGION_UNAVAILABLE", message };
}

function wrongSecret({ sessionId }: IHello): Refusal {
  const message = `session ${sessionId} already exists with a different secret`;
  return { code: "PERMISSION_DENIED", message };
}

function expired({ sessionId }: IHello): Refusal {
  return { code: "SESSION_EXPIRED", message: `session ${sessionId} has ended or never existed` };
}
