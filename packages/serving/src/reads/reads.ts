import { type AnswerMemory, largeAnswerBytes } from "@meridian/transport";
import { type Tree, validatePath, zonesPath } from "@meridian/tree";
import {
  Consistency,
  type Encodable,
  type IChildren,
  type IPosition,
  type IRequest,
  type IResponse,
} from "@meridian/wire";
import { mayHide, type Reader, refuseHidden, refuseVerb } from "../access/visibility.ts";
import type { Clock } from "../clock.ts";
import type { ServingNode } from "../serving-node.ts";
import type { Proof } from "../staleness/freshness.ts";
import { responseBytes } from "../streams/frame-packer.ts";
import { expectedBytes, noAnswerMemory } from "./answer-size.ts";
import { listLosses } from "./concurrent-values.ts";
import { listReceipts } from "./receipts.ts";
import { readWholeChildren } from "./read-children.ts";
import { inParts, read, refuseMany } from "./read-result.ts";
import { behind, PositionWaiters, unheardOf, type WaitEnd } from "./position-waiters.ts";
import type { PacedReads } from "./paced-reads.ts";
import { aspectOf } from "./read-access.ts";
import type { Respond } from "./respond.ts";
import { awaitsFirstCopy } from "./missing-copy.ts";
import { positionsAfterMove, refuseLostHistory } from "./moved-positions.ts";
import { moved, planLeasedRead, planRead, planTableRead, type ReadPlan } from "./read-plan.ts";
import { mayHaveLeft } from "./sealed-zone.ts";
import { meetsProvisional, takesProvisional } from "./provisional-reads.ts";
import {
  awaitedHomes,
  leftToMirrors,
  questionsOf,
  readAtTemplate,
  TemplateChildren,
  type WholeNames,
  withPositions,
} from "./template-children.ts";
import { crash } from "../invariant.ts";
import { refuseTornRead } from "./torn-paths.ts";
import { readZoneDigest, refuseUnmerged, whenCounted } from "./zone-digest.ts";
import { checkZones, listViolations } from "./zone-fit.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";
import { grantLeases } from "../settlement/read-leases.ts";

const stalenessMaxMs = 2 ** 32 - 1;

/**
 * How long to spend verifying a resumed watch's position. A node without a leader for this long
 * stops serving.
 */
const doubtMs = 60_000;

/** How often a strict read of a sealed zone looks for news of the move. */
const sealedPollMs = 20;

const none: readonly never[] = [];

type Serve = Extract<ReadPlan, { kind: "serve" }>;

/** The call or stream that takes a read's answer. */
export interface ReadOutlet {
  /**
   * Decides when a read that has waited goes on. Thousands of reads that wait for a read index or a
   * position can become ready at once.
   */
  readonly paced?: PacedReads | undefined;
  /** Returns the memory for a large answer. Without it, the answer does not count. */
  readonly memory?: (() => Pick<AnswerMemory, "ask">) | undefined;
  /** Whether the caller has left, so that the read need not wait any longer. */
  readonly isGone?: (() => boolean) | undefined;
}

/** A read in progress. */
interface OpenRead extends ReadOutlet {
  readonly request: IRequest;
  readonly reader: Reader;
  readonly deadlineAtMs: number;
  readonly respond: Respond;
  readonly early: EarlyBarrier | undefined;
  names?: WholeNames;
}

/** Passes on the outcome of a barrier that has begun already. See `ServingNode.barrier`. */
export type EarlyBarrier = (done: Parameters<ServingNode["barrier"]>[1]) => void;

/**
 * Serves reads from a node's tree. A read waits if its consistency or its causal token requires it,
 * and every response reports its staleness.
 */
export class Reads {
  readonly #member: ServingNode;
  readonly #clock: Clock;
  readonly #waiters = new PositionWaiters();
  readonly #templates: TemplateChildren;

  constructor(member: ServingNode, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
    this.#templates = new TemplateChildren(member);
  }

  /** Serves a read, at once or after waiting. Permissions are checked when the tree is read. */
  execute(
    request: IRequest,
    reader: Reader,
    deadlineAtMs: number,
    respond: Respond,
    { paced, memory, isGone }: ReadOutlet = {},
    early?: EarlyBarrier,
  ): void {
    const open = { request, reader, deadlineAtMs, respond, paced, memory, isGone, early };
    if ((request.losses ?? request.receipts ?? request.fitZones) !== undefined) {
      return this.#report(open);
    }
    if (request.moveZone ?? request.changeRegion) return this.#work(open);
    const tooMany = request.multiRead && refuseMany(request.multiRead);
    if (tooMany !== undefined) return refuse(request, respond, tooMany);
    const path = pathOf(request);
    const fault = validatePath(path);
    if (fault !== undefined) return this.#withoutPath(open, fault);
    if (request.zoneDigest !== undefined) return this.#digest(open);
    // Reject a caller denied by residency here, instead of redirecting it first.
    const outside = refuseOutsider(this.#member.tree, reader, path);
    if (outside !== undefined) return refuse(request, respond, outside);
    const plan = this.#plan(path, request);
    if (this.#isSettled(plan)) return this.#follow(plan, open);
    // The node has been without a leader for so long that waiting would not help.
    if (!this.#member.serving) return refuse(request, respond, this.#unconfirmed());
    this.#confirm(open);
  }

  /**
   * Begins the barrier of a read that must first wait for its session's writes, so that both take
   * one round to the quorum. Any barrier after the read's arrival makes it linearizable. Barriers
   * end in order, so every kind of read begins its own here, and none overtakes another.
   */
  beginBarrier(request: IRequest, deadlineAtMs: number): EarlyBarrier | undefined {
    const path = pathOf(request);
    const isRead = (request.watch ?? request.unwatch ?? request.ephemerals) === undefined;
    if (!isRead || !this.#member.serving || validatePath(path) !== undefined) return undefined;
    if (this.#isSettled(this.#plan(path, request))) return undefined;
    let outcome: readonly [boolean, string | undefined] | undefined;
    let waiter: Parameters<EarlyBarrier>[0] | undefined;
    const onOutcome = (passed: boolean, reason?: string): void => {
      outcome = [passed, reason];
      waiter?.(passed, reason);
    };
    this.#member.barrier(deadlineAtMs, onOutcome, () => pathsOf(request));
    return (done) => (outcome === undefined ? void (waiter = done) : done(...outcome));
  }

  /** Serves the requests of other nodes that name no path, and refuses a malformed one. */
  #withoutPath(open: OpenRead, fault: string): void {
    const { request, respond } = open;
    if (request.readRate !== undefined) this.#tellRate(open);
    else if (request.leaseZones !== undefined) this.#lease(open, request.leaseZones.region);
    else if (request.children?.atTemplate) this.#tellNames(open, request.children);
    else refuse(request, respond, { code: "BAD_PATH", message: fault });
  }

  #tellNames(open: OpenRead, asked: IChildren): void {
    const { request, reader, deadlineAtMs, respond } = open;
    const answer = (late: Refusal | undefined): void => {
      if (late !== undefined) refuse(request, respond, late);
      else respond({ id: request.id, ...readAtTemplate(this.#member.tree, reader, asked) });
    };
    this.#member.barrier(deadlineAtMs, (passed) => {
      if (passed) this.#await(request.after, () => true, open, answer);
      else answer(this.#unconfirmed());
    });
  }

  #tellRate({ request, respond }: OpenRead): void {
    const { readRate: count } = this.#member;
    if (count === undefined) refuse(request, respond, this.#unconfirmed());
    else respond({ id: request.id, count: { count: Math.ceil(count) } });
  }

  #lease({ request, reader, deadlineAtMs, respond }: OpenRead, region: string): void {
    const grant = (isLed: boolean): void => {
      const { tree } = this.#member;
      const refusal = isLed ? refuseZoneWork(tree, reader) : this.#unconfirmed();
      if (refusal !== undefined) return refuse(request, respond, refusal);
      const zoneLeases = { leases: grantLeases(tree, region) };
      respond({ id: request.id, index: tree.appliedIndex, zoneLeases });
    };
    if (this.#member.serving) this.#member.barrier(deadlineAtMs, grant);
    else grant(false);
  }

  #work({ request, reader, deadlineAtMs, respond }: OpenRead): void {
    const { work, place } = this.#member;
    if (work === undefined) {
      const message = `${place.node} does not store the zone table`;
      return refuse(request, respond, { code: "MOVED", message });
    }
    void work
      .answer(request, { address: "", ...reader }, deadlineAtMs)
      .then((response) => respond({ id: request.id, ...response }));
  }

  /** Waits for a read index. */
  #confirm(open: OpenRead): void {
    const { request } = open;
    const done = (passed: boolean, message?: string): void => {
      if (message !== undefined) refuse(request, open.respond, { code: "STALE", message });
      else if (!passed || (open.paced && open.isGone?.()))
        refuse(request, open.respond, this.#unconfirmed());
      else if (open.paced?.isHolding !== true) this.#confirmed(open);
      else open.paced.add(() => this.#confirmed(open));
    };
    if (open.early !== undefined) return open.early(done);
    this.#member.barrier(open.deadlineAtMs, done, () => pathsOf(request));
  }

  /**
   * Continues a confirmed read. The path's owner is known only now, because this node may have been
   * lagging or may have just started.
   */
  #confirmed(open: OpenRead, sinceMs?: number): void {
    if (this.#member.tree.holding.zones.isMoving && this.#awaitsTable(open, sinceMs)) return;
    this.#follow(this.#plan(pathOf(open.request), open.request), open);
  }

  /** Holds a read back while its zone may have left. Returns false if it can go on. */
  #awaitsTable(open: OpenRead, sinceMs: number = this.#clock.nowMs()): boolean {
    const { request, respond, deadlineAtMs, paced } = open;
    const nowMs = this.#clock.nowMs();
    const parts = request.multiRead?.parts ?? [{ path: pathOf(request) }];
    if (!parts.some(({ path }) => mayHaveLeft(this.#member, path, nowMs - sinceMs))) return false;
    if (nowMs + sealedPollMs >= deadlineAtMs || open.isGone?.() === true) {
      const message = "the zone is moving, and its old home cannot reach the zone table";
      refuse(request, respond, { code: "STALE", message });
      return true;
    }
    const goOn = (): void => this.#confirmed(open, sinceMs);
    this.#clock.after(sealedPollMs, () => (paced?.isHolding ? paced.add(goOn) : goOn()));
    return true;
  }

  /** Serves a linearizable read of state that exists only in regions, or validates a zone table. */
  #report({ request, reader, deadlineAtMs, respond }: OpenRead): void {
    const { place } = this.#member;
    const { id, losses, receipts, fitZones } = request;
    const isServed = place.tier === "edge" ? fitZones?.everywhere : fitZones;
    if (place.tier !== "regional" && !isServed) {
      const message =
        `${place.node} is not in a regional cluster: ` + "send this request to a regional node";
      return refuse(request, respond, { code: "UNSUPPORTED", message });
    }
    this.#member.barrier(deadlineAtMs, (passed) => {
      const { tree } = this.#member;
      const refusal = passed ? fitZones && refuseZoneWork(tree, reader) : this.#unconfirmed();
      if (refusal !== undefined) return refuse(request, respond, refusal);
      if (fitZones?.everywhere === true) {
        void checkZones(this.#member, fitZones.table).then((answer) => respond({ id, ...answer }));
        return;
      }
      const report =
        (fitZones && listViolations(this.#member, fitZones)) ??
        (receipts && listReceipts(tree, receipts, reader)) ??
        (losses && listLosses(tree, losses, reader));
      respond({ id, index: tree.appliedIndex, consistency: Consistency.REGIONAL, ...report });
    });
  }

  /** Answers the reads that were waiting for a position that the tree has now reached. */
  settle(): void {
    if (this.#waiters.isEmpty) return;
    const { tree, place } = this.#member;
    this.#waiters.settle(place.cluster, tree.appliedIndex);
    for (const [cluster, cursor] of tree.cursors()) {
      this.#waiters.settle(cluster, this.#member.reach(cursor));
    }
  }

  /** Fails reads whose deadline has passed, or whose position will never be reached. */
  expire(nowMs: number): void {
    this.#waiters.expire(nowMs, (cluster) => this.#proofOf(cluster));
  }

  /**
   * The index that a cluster had reached, and when. It is exact only for the local cluster, because
   * mirrors skip the parts of a history that do not affect them.
   */
  #proofOf(cluster: string): Proof | undefined {
    const { place, tree } = this.#member;
    if (cluster !== place.cluster || place.tier === "edge") return undefined;
    const asOfMs = this.#clock.nowMs() - this.#member.ageMs(cluster);
    return { index: tree.appliedIndex, asOfMs };
  }

  /**
   * Computes the digest of this cluster's copy of a zone, once the requested positions are reached.
   */
  #digest({ request, reader, deadlineAtMs, respond, isGone }: OpenRead): void {
    const member = this.#member;
    const path = pathOf(request);
    const answer = (late?: Refusal): void => {
      const refusal = late ?? refuseUnmerged(member, request.after);
      if (refusal !== undefined) return refuse(request, respond, refusal);
      respond({ id: request.id, ...readZoneDigest(member, path) });
    };
    const count = (late?: Refusal): void => {
      const refusal = late ?? refuseDigest(member.tree, reader, path);
      if (refusal === undefined) whenCounted(member, this.#clock, { path, deadlineAtMs }, answer);
      else answer(refusal);
    };
    member.barrier(deadlineAtMs, (passed) => {
      if (passed) this.#await(request.after, () => true, { deadlineAtMs, isGone }, count);
      else answer(this.#unconfirmed());
    });
  }

  /**
   * Plans a read. A multi read sees a single state, so it uses the strictest plan among its parts.
   */
  #plan(path: string, request: IRequest): ReadPlan {
    let plan = this.#planPath(path, request);
    for (const part of request.multiRead?.parts ?? none) {
      if (plan.kind === "refuse") break;
      if (validatePath(part.path) !== undefined) continue;
      const next = this.#planPath(part.path, request);
      const isLocal = !plan.barrier && plan.ageOf === this.#member.place.cluster;
      if (next.kind === "refuse" || next.barrier || isLocal) plan = next;
    }
    return plan;
  }

  #planPath(path: string, request: IRequest): ReadPlan {
    const { place, tree } = this.#member;
    const ownership = tree.ownership(path);
    const plan = planRead(place, ownership, askedBy(request, ownership.cluster === undefined));
    if (plan.kind === "serve")
      return this.#member.reads?.(path) === false ? moved(place, place.cluster) : plan;
    if (request.acceptsMirror && this.#member.leases?.covers(path) === true)
      return planLeasedRead(ownership.cluster ?? "");
    const isOwn = request.ownWork && request.consistency === Consistency.EVENTUAL;
    const isTable = isOwn && tree.holding.isGroup && tree.holding.has(path);
    return isTable ? planTableRead(ownership.cluster ?? "") : plan;
  }

  /**
   * Whether a plan can be executed without a read index. To redirect a caller, a node must know the
   * current zones: with outdated ones, two clusters could redirect to each other. An edge has no
   * quorum to consult.
   */
  #isSettled(plan: ReadPlan): boolean {
    return plan.kind === "serve" ? !plan.barrier : this.#member.place.tier === "edge";
  }

  #follow(plan: ReadPlan, open: OpenRead): void {
    if (plan.kind === "refuse") refuse(open.request, open.respond, plan.refusal);
    else if (open.request.after.length === 0) this.#answer(open, plan);
    else this.#awaitPositions(open, plan);
  }

  #unconfirmed(): Refusal {
    const { place } = this.#member;
    if (place.tier === "edge") {
      const message = `${place.node} is an edge: send this request to a member of ${place.cluster}`;
      return { code: "UNSUPPORTED", message };
    }
    const code = place.tier === "global" ? "GLOBAL_UNAVAILABLE" : "REGION_UNAVAILABLE";
    const message = `no quorum of cluster ${place.cluster} confirmed the read in time`;
    return { code, message };
  }

  /**
   * Calls `done` once the node has reached the causal token positions that are relevant to a path.
   * If it cannot reach them, passes the reason to `done`.
   */
  reach(
    path: string,
    after: readonly IPosition[],
    deadlineAtMs: number,
    done: (refusal: Refusal | undefined) => void,
    isGone?: () => boolean,
  ): void {
    const { cluster: owner } = this.#member.tree.ownership(path);
    const concerns = (cluster: string): boolean =>
      owner === undefined ? !this.#member.tree.isGroup(cluster) : cluster === owner;
    this.#await(after, concerns, { deadlineAtMs, isGone }, done);
  }

  /** Calls `onUnheard` if any position refers to an index that this cluster never reached. */
  doubt(
    path: string,
    positions: readonly IPosition[],
    onUnheard: () => void,
    isGone: () => boolean,
  ): void {
    const { tree, place } = this.#member;
    const { cluster: owner = place.cluster } = tree.ownership(path);
    const position = positions.find(({ cluster }) => cluster === place.cluster);
    if (position === undefined || owner !== place.cluster || place.tier === "edge") return;
    if (this.#reached(position) !== "behind") return;
    const done = (end: WaitEnd): void => {
      if (end === "unheard") onUnheard();
    };
    const sinceMs = this.#clock.nowMs();
    const deadlineAtMs = sinceMs + doubtMs;
    const { index } = position;
    this.#waiters.wait(place.cluster, { index, sinceMs, deadlineAtMs, isGone, done });
  }

  #awaitPositions(open: OpenRead, plan: Serve): void {
    const { request, respond, paced } = open;
    // Positions of clusters that this read does not touch must not delay it.
    const homes = awaitedHomes(this.#member.tree, request);
    const concerns = (cluster: string): boolean =>
      homes.includes(cluster) ||
      (plan.eventual
        ? !this.#member.tree.isGroup(cluster)
        : cluster === plan.ageOf || takesProvisional(this.#member, cluster, pathOf(request)));
    const lost = refuseLostHistory(this.#member, pathOf(request), request.after);
    if (lost !== undefined) return refuse(request, respond, lost);
    const after = positionsAfterMove(this.#member, pathOf(request), request.after);
    const answer = this.#answerLater(open, plan);
    let hasWaited = false;
    this.#await(after, concerns, open, (refusal) => {
      if (refusal !== undefined) refuse(request, respond, refusal);
      else if (hasWaited && paced?.isHolding) paced.add(answer);
      else answer();
    });
    hasWaited = true;
  }

  /** Returns the function that answers a read after a wait. */
  #answerLater(open: OpenRead, plan: Serve): () => void {
    const { zonesInForce } = this.#member.tree;
    return () => {
      // Under a new table, this node may have dropped the zone, or must wait for another owner.
      if (this.#member.tree.zonesInForce === zonesInForce) this.#answer(open, plan);
      else this.execute(open.request, open.reader, open.deadlineAtMs, open.respond, open);
    };
  }

  /** Whether an answer may take `bytes` now. If not, the read begins anew in its turn. */
  #hasMemory(open: OpenRead, plan: Serve, bytes: number): boolean {
    if (bytes < largeAnswerBytes || open.memory === undefined) return true;
    const answer = this.#answerLater(open, plan);
    return open.memory().ask(bytes, (isGranted) => {
      if (isGranted) answer();
      else refuse(open.request, open.respond, noAnswerMemory);
    });
  }

  #await(
    after: readonly IPosition[],
    concerns: (cluster: string) => boolean,
    bounds: Pick<OpenRead, "deadlineAtMs" | "isGone">,
    done: (refusal: Refusal | undefined) => void,
  ): void {
    for (const position of after) {
      if (!concerns(position.cluster)) continue;
      const reached = this.#reached(position);
      if (reached === "forked") {
        const { cluster, incarnation } = position;
        const message =
          `the causal token refers to incarnation ${incarnation} of ${cluster}, ` +
          "which was abandoned";
        return done({ code: "CAUSALITY_LOST", message });
      }
      if (reached === "behind") {
        const { cluster, index } = position;
        const onEnd = (end: WaitEnd): void => {
          if (end === "reached") this.#await(after, concerns, bounds, done);
          else if (end === "late") done(behind(this.#member.place.node, position));
          else done(unheardOf(position, this.#member.tree.appliedIndex));
        };
        const sinceMs = this.#clock.nowMs();
        const { deadlineAtMs, isGone } = bounds;
        return this.#waiters.wait(cluster, { index, sinceMs, deadlineAtMs, isGone, done: onEnd });
      }
    }
    done(undefined);
  }

  #reached(position: IPosition): "yes" | "behind" | "forked" {
    const { tree, place, incarnation } = this.#member;
    if (position.cluster === place.cluster) {
      if (position.incarnation < incarnation) return "forked";
      const reached = position.incarnation === incarnation && tree.appliedIndex >= position.index;
      return reached ? "yes" : "behind";
    }
    // A removed region sends no more changes.
    if (tree.isRemoved(position.cluster)) return "yes";
    const cursor = tree.cursors().get(position.cluster);
    if (cursor === undefined) {
      // A cluster that is not followed cannot affect any readable path.
      return tree.holding.follows(position.cluster) ? "behind" : "yes";
    }
    if (cursor.incarnation > position.incarnation) return "forked";
    const isReached =
      cursor.incarnation === position.incarnation && this.#member.reach(cursor) >= position.index;
    return isReached ? "yes" : "behind";
  }

  /** Returns a refusal if this node's data is missing, or staler than the request allows. */
  #refuseStale(request: IRequest, { ageOf }: Serve, ageMs: number): Refusal | undefined {
    const { maxStalenessMs } = request;
    const { tree, place, holdsState = true } = this.#member;
    if (!holdsState || (ageOf !== place.cluster && lacksCopy(tree, ageOf, request))) {
      const message = `${place.node} does not have the data of ${ageOf} yet`;
      return { code: "STALE", message, hint: ageOf };
    }
    if (maxStalenessMs === 0 || ageMs <= maxStalenessMs) return undefined;
    const found = Number.isFinite(ageMs) ? `${Math.ceil(ageMs)} ms old` : "of unknown age";
    const asked = `the read requires data at most ${maxStalenessMs} ms old`;
    return {
      code: "STALE",
      message: `${asked}, but the data on ${place.node} is ${found}`,
      hint: ageOf,
    };
  }

  #answer(open: OpenRead, plan: Serve): void {
    const { request, reader, respond } = open;
    const { tree } = this.#member;
    const path = pathOf(request);
    const isList = (request.children ?? request.multiRead) !== undefined;
    const ageMs = isList ? this.#ageOfList(plan, request) : this.#ageMs(plan, path);
    const mayBeTorn = tree.copies.hasTorn || tree.stores.hasSwitching;
    const torn = mayBeTorn ? refuseTornRead(this.#member, request, path) : undefined;
    const stale = torn ?? this.#refuseStale(request, plan, ageMs);
    if (stale !== undefined) return refuse(request, respond, stale);
    const hidden = mayHide(tree) && refuseHidden(tree, reader, aspectOf(request), { path });
    if (hidden) return refuse(request, respond, hidden);
    if (!isList)
      respond(this.#responseOf(tree, request, path, plan, ageMs, read(tree, reader, request)));
    else if (!this.#awaitsNames(open, plan)) this.#list(open, plan, ageMs);
  }

  /** The age of the oldest part of a list or a multi read. */
  #ageOfList(plan: Serve, request: IRequest): number {
    let ageMs = this.#ageMs(plan, pathOf(request));
    for (const { path } of request.multiRead?.parts ?? none)
      ageMs = Math.max(ageMs, this.#ageMs(plan, path));
    if (plan.delivered === Consistency.STRICT) return ageMs;
    for (const { cluster, path } of leftToMirrors(this.#member.tree, request))
      ageMs = Math.max(ageMs, this.#member.ageMs(cluster, path));
    return ageMs;
  }

  /** Holds a client's list back if other clusters must name some of the children. */
  #awaitsNames(open: OpenRead, plan: Serve): boolean {
    const { request, reader, respond, paced } = open;
    const { tree } = this.#member;
    if (tree.holding.zones.openTemplates.length === 0 || open.names || request.ownWork)
      return false;
    // Without a mirror, a list at any level would lack those children for good.
    const isStrict = plan.delivered === Consistency.STRICT;
    const questions = questionsOf(tree, request).filter(({ path }) => {
      return isStrict || !tree.holding.has(path);
    });
    if (questions.length === 0) return false;
    const answer = this.#answerLater(open, plan);
    const onNames = (names: WholeNames | Refusal): void => {
      if ("code" in names) return refuse(request, respond, names);
      open.names = names;
      const onReached = (late: Refusal | undefined): void => {
        if (late !== undefined) refuse(request, respond, late);
        else if (paced?.isHolding) paced.add(answer);
        else answer();
      };
      this.#await(names.positions, () => true, open, onReached);
    };
    // The other half is for the mirror, and for telling the caller which cluster is missing.
    const deadlineMs = Math.ceil((open.deadlineAtMs - this.#clock.nowMs()) / 2);
    this.#templates.ask(questions, request, reader, deadlineMs).then(onNames).catch(crash);
    return true;
  }

  /** Answers a list or a multi read. An answer that outgrows its estimate may be made twice. */
  #list(open: OpenRead, plan: Serve, ageMs: number): void {
    const { request, reader, respond, names } = open;
    const { tree } = this.#member;
    if (!this.#hasMemory(open, plan, expectedBytes(tree, request))) return;
    const whole = request.children?.isWhole ? undefined : read(tree, reader, request, names);
    if (whole !== undefined && !this.#hasMemory(open, plan, responseBytes(whole))) return;
    const parts = whole
      ? inParts(request, whole)
      : readWholeChildren(tree, reader, pathOf(request), names);
    const part = parts?.next().value ?? whole ?? {};
    const first = meetsProvisional(tree, request) ? { ...part, provisional: true } : part;
    const hasMore = (first.children ?? first.reads)?.more === true;
    const response = this.#responseOf(tree, request, pathOf(request), plan, ageMs, first);
    respond(withPositions(response, tree, request, names), hasMore ? parts : undefined);
  }

  #responseOf(
    tree: Tree,
    request: IRequest,
    path: string,
    plan: Serve,
    ageMs: number,
    answer: Encodable<IResponse>,
  ): Encodable<IResponse> {
    const foreign = plan.ageOf !== this.#member.place.cluster;
    // List the fields explicitly, because an object spread would dominate the cost of the read.
    const { error, node, exists, children, provisional, access, count, state, reads } = answer;
    return {
      id: request.id,
      error,
      index: tree.appliedIndex,
      positions: foreign || plan.eventual ? positionsOf(tree, plan) : none,
      consistency: plan.delivered,
      stalenessMs: Math.min(Math.ceil(ageMs), stalenessMaxMs),
      provisional,
      state,
      fence: foreign && plan.barrier ? tree.holding.zones.fenceAt(path) : tree.fenceAt(path),
      node,
      exists,
      children,
      access,
      count,
      reads,
    };
  }

  /**
   * Upper bound on the age of a response's data. All regions write to eventual zones, so a response
   * from such a zone is as old as the stalest region's data.
   */
  #ageMs({ barrier, eventual, ageOf }: Serve, path: string): number {
    const { tree, place } = this.#member;
    const ageMs = barrier ? 0 : this.#member.ageMs(ageOf, path);
    if (!eventual) return ageMs;
    const others = tree.regions.filter((region) => region !== place.cluster);
    return Math.max(ageMs, ...others.map((region) => this.#member.ageMs(region)));
  }

  /** Deadline of a request, in monotonic milliseconds. */
  deadlineAtMs(request: IRequest, defaultMs: number, nowMs: number = this.#clock.nowMs()): number {
    return nowMs + (request.deadlineMs === 0 ? defaultMs : request.deadlineMs);
  }
}

/** Whether a mirror has no copy of an owner, or may be awaiting its first copy of a zone. */
function lacksCopy(tree: Tree, owner: string, request: IRequest): boolean {
  const cursor = tree.cursors().get(owner);
  if (cursor === undefined || !tree.handovers.awaitsCopy(cursor)) return cursor === undefined;
  return (request.multiRead?.parts ?? [{ path: pathOf(request) }]).some(({ path }) => {
    return awaitsFirstCopy(tree, path);
  });
}

/** The consistency that a read requests. A sync is strict, or regional in eventual zones. */
function askedBy({ sync, consistency }: IRequest, eventual: boolean): number {
  if (sync === undefined) return consistency;
  return eventual ? Consistency.REGIONAL : Consistency.STRICT;
}

/** The path that decides where a read is served, or "" if it has none. */
export function pathOf(request: IRequest): string {
  const { get, exists, children, sync, getAccess, descendants, zoneDigest } = request;
  if (request.multiRead !== undefined) {
    return request.multiRead.parts.find(({ path }) => !validatePath(path))?.path ?? "/";
  }
  const around = getAccess ?? descendants ?? zoneDigest;
  return (get ?? exists ?? children ?? sync ?? around)?.path ?? "";
}

function refuse({ id }: IRequest, respond: Respond, refusal: Refusal): void {
  respond({ id, error: encodeRefusal(refusal) });
}

function refuseOutsider(tree: Tree, reader: Reader, path: string): Refusal | undefined {
  return tree.isRestricted ? refuseHidden(tree, reader, "position", { path }) : undefined;
}

/** Validating a zone table requires the same permission as writing it. */
function refuseZoneWork(tree: Tree, { identities }: Reader): Refusal | undefined {
  return refuseVerb(tree, identities, "admin", zonesPath);
}

/**
 * A digest contains no names or data, so no ACL guards it. The caller must be allowed
 * either to move the zone, from any region, or to read it.
 */
function refuseDigest(tree: Tree, reader: Reader, path: string): Refusal | undefined {
  if (refuseZoneWork(tree, reader) === undefined) return undefined;
  return refuseHidden(tree, reader, "stat", { path: tree.ownership(path).zone.prefix });
}

function positionsOf(tree: Tree, plan: Serve): readonly IPosition[] {
  if (plan.eventual) return [...tree.cursors().values()];
  const cursor = tree.cursors().get(plan.ageOf);
  return cursor === undefined ? [] : [cursor];
}

function pathsOf(request: IRequest): readonly string[] {
  return request.multiRead?.parts.map(({ path }) => path) ?? [pathOf(request)];
}
