import { checkpointIntervalMs, type Session } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import { chosenSessionOf, leaseOf, secretOf, sessionOf, ticketBase } from "@meridian/serving";
import type { Guard } from "../auth/guard.ts";
import type { EtcdCall } from "../calls/meaning.ts";
import { Backlog } from "../server/backlog.ts";
import { admitted, type Caller, type StreamCall } from "../server/call.ts";
import { bigintOf, bitsOf, type LongBits, numberOf } from "../protocol/integers.ts";
import type {
  Header,
  LeaseGrantRequest,
  LeaseRequest,
  LeaseTimeToLiveRequest,
} from "../protocol/messages.ts";
import { EtcdError, isMoved, meridianCodeOf, refusal, StatusCode } from "../protocol/status.ts";
import { refuse, type Store } from "../store/store.ts";
import type { LeaseAccess } from "./lease-access.ts";
import { renewUntilSettled } from "../calls/settled-answers.ts";

/** The response to `LeaseGrant`. */
export interface LeaseGrantResponse {
  readonly header: Header;
  readonly ID: LongBits;
  readonly TTL: number;
}

/** etcd's maximum lease TTL. */
const ttlSecondsMax = 9_000_000_000;
/** Maximum session timeout. */
const sessionSecondsMax = Math.floor((2 ** 32 - 1) / 1_000);
/** The shortest TTL that is granted. */
export const ttlSecondsMin = 2;
/** How long a renewal waits at a member that is cut off, and how often that is then examined. */
const patienceMs = { min: 1_000, max: 1_500 };
const lookMs = 100;
/** A round trip to a voter on another continent, once a follower has given its leader up. */
const askingMs = 300;
/** How often one renewal asks the leader. An election or a checkpoint adds a round. */
const roundsMax = 5;
/** The memory of a renewal that waits for the leader. */
const renewalBytes = 1024;
/** How long a renewal waits for each answer of the leader. It outlasts an election. */
const proofMs = 3_000;

/** etcd's `Lease` service. Each lease is backed by a cluster session. */
export class LeaseService {
  readonly #store: Store;
  readonly #guard: Guard;
  readonly #access: LeaseAccess;
  readonly #random: () => number;

  constructor(store: Store, guard: Guard, access: LeaseAccess, random: () => number) {
    this.#access = access;
    this.#store = store;
    this.#guard = guard;
    this.#random = random;
  }

  async grant(request: LeaseGrantRequest, call: EtcdCall): Promise<LeaseGrantResponse> {
    const wanted = numberOf(request.TTL);
    if (wanted > ttlSecondsMax) throw refusal("leaseTooLong");
    const { root, pipeline } = this.#store;
    if (pipeline.writes.refusesLease(root)) throw refusal("noSpace");
    const ttlSeconds = Math.min(Math.max(wanted, ttlSecondsMin), sessionSecondsMax);
    const chosen = bigintOf(request.ID);
    // A member that answers for a lost one must arrive at the same id.
    const { ticket } = call.request.caller;
    if (this.#store.isRecorded && this.#store.space.isUsedUp) await this.#refuseFull(call);
    const id = chosen || this.#newId(ticket?.number);
    const isApart = chosen !== 0n;
    if (isApart) await this.#store.catchUp();
    if (isApart && !ticket?.isApplied && this.#store.lease(id)) throw refusal("leaseExists");
    const session = isApart ? chosenSessionOf(root, id) : sessionOf(id);
    const terms = { secret: secretOf({ id, ttlSeconds }), timeoutMs: ttlSeconds * 1_000 };
    const { isRecorded, id: storeId } = this.#store;
    const opening = {
      kind: "open-session",
      session,
      store: root,
      isRecorded,
      storeId,
      ...terms,
    } as const;
    const { isOpened, index } = await this.#store.submit(opening, call);
    if (isOpened !== true) throw refusal("leaseExists");
    await this.#access.claim(session, call).catch((error: unknown) => {
      // The lease exists, so no error may say that the call had no effect.
      throw meridianCodeOf(error) === "NOT_LEADER" ? refusal("timeout") : error;
    });
    renewUntilSettled(this.#store, session);
    return { header: this.#store.header(index), ID: bitsOf(id), TTL: ttlSeconds };
  }

  /** A lease's record counts towards the quota. This member may not have seen space being freed. */
  async #refuseFull({ request }: EtcdCall): Promise<void> {
    await this.#store.catchUp();
    if (this.#store.space.isUsedUp && !request.caller.ticket?.isApplied) throw refusal("noSpace");
  }

  #newId(ticket: number | undefined): bigint {
    return BigInt(ticket ? ticket - ticketBase : 1 + Math.floor(this.#random() * 2 ** 52));
  }

  /** Revokes a lease if the caller may delete all of its keys. */
  async revoke(request: LeaseRequest, call: EtcdCall): Promise<object> {
    const { caller } = call.request;
    const { isEnforcing } = this.#guard;
    const result = await this.#store.resultOf(call);
    if (result?.endedSessions.length) return { header: this.#store.header(result.index) };
    // A follower may have the lease but not yet its latest keys.
    await this.#store.catchUp();
    const id = bigintOf(request.ID);
    const found = this.#store.lease(id);
    if (found === undefined) throw refusal("leaseNotFound");
    if (this.#store.hasKeysOutside(found.session)) {
      const message = "meridian: the lease also has keys of another store; let it expire";
      throw new EtcdError(StatusCode.FAILED_PRECONDITION, message);
    }
    if (isEnforcing) this.#guard.checkKeys("erase", this.#access.keysOf(found.session), caller);
    const session = found.session.id;
    const { clusters: homes } = this.#store.tree.branchesOf(session, true);
    const { endedSessions, index } = await this.#store.submit(
      { kind: "close-session", session, isWhole: true },
      call,
    );
    if (!endedSessions.includes(session)) throw refusal("leaseNotFound");
    await this.#store.moved.end(found.session, homes);
    // The deletions at other homes have arrived after the lease's own end.
    const isSpread = homes.length > 0 && !this.#store.moved.zones.isEmpty;
    return { header: this.#store.header(isSpread ? this.#store.revision : index) };
  }

  /**
   * Renews a lease on each request, and responds with its TTL, or 0 if the lease does not exist.
   * Renewals run concurrently, and are answered in the order of their requests.
   */
  keepAlive(call: StreamCall<LeaseRequest, object>): void {
    let answered: Promise<unknown> = Promise.resolve();
    const inOrder = (respond: () => unknown): void => {
      answered = answered.then(respond).catch((error: unknown) => call.end(error as Error));
    };
    const endRefused = (): void => call.end(refusal("tooManyRequests"));
    const backlog = new Backlog(call.caller.flow, "requests", endRefused);
    call.listen({
      onMessage: (request) => {
        if (!backlog.add(renewalBytes)) return endRefused();
        const renewal = this.#renew(bigintOf(request.ID), call.caller);
        // A failure ends the stream in its turn.
        renewal.catch(() => undefined);
        inOrder(async () => call.send(await renewal.finally(() => backlog.remove(renewalBytes))));
      },
      onEnd: () => inOrder(() => call.end()),
      onClose: () => undefined,
    });
  }

  async timeToLive(request: LeaseTimeToLiveRequest, call: EtcdCall): Promise<object> {
    const id = bigintOf(request.ID);
    // A lagging member may still list an ended lease, or be missing some of a lease's keys.
    if (this.#store.lease(id) === undefined) await this.#store.catchUp();
    const [silenceMs] = await Promise.all([
      this.#store.silenceMs(this.#store.lease(id)?.session.id ?? sessionOf(id)),
      this.#store.catchUp(),
    ]);
    if (silenceMs === undefined) throw refusal("timeout");
    return await admitted(call.request.caller, 0, () => this.#timeLeft(request, silenceMs, call));
  }

  #timeLeft(request: LeaseTimeToLiveRequest, silenceMs: number, call: EtcdCall): object {
    const id = bigintOf(request.ID);
    const found = this.#store.lease(id);
    const header = this.#store.header();
    if (found === undefined) return { header, ID: bitsOf(id), TTL: -1 };
    const { session, lease } = found;
    const keys = request.keys === true ? this.#access.keysOf(session) : [];
    this.#guard.checkKeys("read", keys, call.request.caller);
    const leftMs = session.timeoutMs - Math.max(silenceMs, session.silentMs);
    return {
      header,
      ID: bitsOf(id),
      TTL: Math.max(0, Math.floor(leftMs / 1_000)),
      grantedTTL: lease.ttlSeconds,
      keys,
    };
  }

  /** Lists the store's leases. As in etcd, a user needs permission to read all of their keys. */
  async leases(_request: object, { request: { caller } }: EtcdCall): Promise<object> {
    await this.#store.catchUp();
    return await admitted(caller, 0, () => this.#list(caller));
  }

  #list(caller: Caller): object {
    const sessions = [...this.#store.tree.sessions()].filter((session) => {
      const lease = leaseOf(session);
      return lease !== undefined && this.#store.lease(lease.id)?.session === session;
    });
    if (this.#guard.accounts.enabled && !this.#guard.mayManage(caller)) {
      const keys = sessions.flatMap((session) => this.#access.keysOf(session));
      this.#guard.checkKeys("read", keys, caller);
    }
    const ids = sessions.flatMap((session) => leaseOf(session)?.id ?? []);
    return { header: this.#store.header(), leases: ids.map((id) => ({ ID: bitsOf(id) })) };
  }

  /**
   * Renews a lease. The error is never `noLeader`, which would make clients that require a leader
   * abandon their leases.
   */
  async #renew(id: bigint, caller: Caller): Promise<object> {
    if (this.#store.isSealed) await this.#store.settled();
    await this.#unlessCutOff(this.#prove(id, caller)).catch((error: unknown) => {
      const isDenied = ["PERMISSION_DENIED", "UNAUTHENTICATED"].includes(meridianCodeOf(error));
      const isPassing = error instanceof EtcdError && !isDenied && !isMoved(error);
      throw isPassing ? refusal("leaderFailed") : error;
    });
    // The new home of a moving store does not hear of renewals.
    if (this.#store.isSealed)
      return await this.#store.settled().then(() => this.#renew(id, caller));
    const found = this.#store.lease(id);
    if (found !== undefined) renewUntilSettled(this.#store, found.session.id);
    return { header: this.#store.header(), ID: bitsOf(id), TTL: found?.lease.ttlSeconds ?? 0 };
  }

  /**
   * Gives a renewal up once this member seems to be cut off, so that its client has time to ask
   * another. A member that has lost only its leader hears the others once it campaigns, and waits.
   */
  #unlessCutOff(renewal: Promise<void>): Promise<void> {
    const { node, clock } = this.#store;
    const heard = node.peerFrameCount();
    const isCutOff = () => !node.serving || (!node.vouches && node.peerFrameCount() === heard);
    const sinceMs = clock.nowMs();
    let allowedMs = patienceMs.min;
    return new Promise((resolve, reject) => {
      let stopTimer = clock.after(patienceMs.min - askingMs, function look() {
        const isFollowing = node.leader !== undefined && node.leader !== node.place.node;
        const waitedMs = clock.nowMs() - sinceMs;
        if (isFollowing) allowedMs = Math.min(waitedMs + askingMs, patienceMs.max);
        if (waitedMs >= allowedMs && isCutOff()) reject(refusal("timeout"));
        else stopTimer = clock.after(lookMs, look);
      });
      renewal.finally(() => stopTimer()).then(resolve, reject);
    });
  }

  /** Resolves once a lease is renewed, or is proved not to exist. */
  async #prove(id: bigint, caller: Caller): Promise<void> {
    await this.#access.check([id], caller, proofMs);
    if (!this.#store.moved.zones.isEmpty) await this.#renewAbroad(id);
    const found = this.#store.lease(id);
    if (found !== undefined) await this.#confirm(found.session);
  }

  /**
   * Renews a lease at the homes of its keys. A home that has heard nothing for the lease's TTL
   * deletes the keys, so a lease that is overdue here is left to expire too.
   */
  async #renewAbroad(id: bigint): Promise<void> {
    const { session } = this.#store.lease(id) ?? {};
    if (session === undefined) return;
    await this.#store.moved.renew(session).catch((error: unknown) => {
      throw error instanceof MeridianError ? refusal("leaderFailed") : error;
    });
    const silenceMs = await this.#store.silenceMs(session.id, proofMs);
    if (silenceMs === undefined || silenceMs >= session.timeoutMs) throw refusal("leaderFailed");
  }

  /**
   * Resolves once the leader has counted a renewal, or the lease has ended here. The leader reports
   * a lease whose expiry it has proposed as silent, and the read index reveals one that has ended.
   * @throws {EtcdError} if neither is proved in time.
   */
  async #confirm(session: Session, rounds: number = 1): Promise<void> {
    const store = this.#store;
    const sinceMs = store.clock.nowMs();
    const isLong = checkpointIntervalMs(session) < Infinity;
    const { term } = store.node;
    store.node.touch(session.id);
    const word = store.silenceMs(session.id, proofMs);
    // After receiving the renewal, the leader proposes no more checkpoints and reports any in
    // flight. A later read index covers the others.
    if (isLong) await word;
    const [silenceMs] = await Promise.all([word, store.catchUp(proofMs)]);
    const hasEnded = (): boolean => store.tree.session(session.id) === undefined;
    if (hasEnded()) return;
    if (silenceMs === undefined) throw refusal("timeout");
    // The word may be that of a deposed leader, and the read index that of its successor.
    if (store.node.term !== term) return await this.#confirmAgain(session, rounds);
    const isCounted = isLong || silenceMs <= Math.ceil(store.clock.nowMs() - sinceMs);
    if (!isCounted || silenceMs >= session.timeoutMs)
      return await store.conditions.untilOrTimeout(hasEnded, proofMs);
    if (!isLong || !(await this.#clearCheckpoint(session, silenceMs))) return;
    // A leader that was elected meanwhile counts from the checkpoint, and has missed the renewal.
    await this.#confirmAgain(session, rounds);
  }

  async #confirmAgain(session: Session, rounds: number): Promise<void> {
    if (rounds === roundsMax) throw refusal("timeout");
    await this.#confirm(session, rounds + 1);
  }

  /**
   * Ensures that a checkpoint from before a renewal cannot shorten the lease under the next leader.
   * Returns whether there was one.
   */
  async #clearCheckpoint(session: Session, silenceMs: number): Promise<boolean> {
    const isNoted = (this.#store.tree.session(session.id)?.silentMs ?? 0) > 0;
    if (!isNoted && silenceMs < Math.floor(checkpointIntervalMs(session))) return false;
    const leases = [{ session: session.id, silentMs: 0 }];
    refuse(await this.#store.submit({ kind: "checkpoint-leases", leases }));
    return true;
  }
}
