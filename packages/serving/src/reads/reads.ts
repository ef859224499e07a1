import { crash, largeAnswerBytes } from "@meridian/transport";
import { type Tree, validatePath } from "@meridian/tree";
import { Consistency, type IRequest } from "@meridian/wire";
import { mayHide, type Reader, refuseHidden } from "../access/visibility.ts";
import type { Clock } from "../clock.ts";
import type { ServingNode } from "../serving-node.ts";
import { responseBytes } from "../streams/frame-packer.ts";
import { expectedBytes, noAnswerMemory } from "./answer-size.ts";
import { readWholeChildren } from "./read-children.ts";
import { inParts, read, refuseMany } from "./read-result.ts";
import { aspectOf } from "./read-access.ts";
import type { Respond } from "./respond.ts";
import { positionsAfterMove, refuseLostHistory } from "./moved-positions.ts";
import { moved, planLeasedRead, planRead, planTableRead, type ReadPlan } from "./read-plan.ts";
import { mayHaveLeft } from "./sealed-zone.ts";
import { meetsProvisional, takesProvisional } from "./provisional-reads.ts";
import {
  awaitedHomes,
  questionsOf,
  TemplateChildren,
  type WholeNames,
  withPositions,
} from "./template-children.ts";
import { refuseTornRead } from "./torn-paths.ts";
import type { Refusal } from "../refusal.ts";
import {
  type EarlyBarrier,
  type OpenRead,
  pathOf,
  type ReadOutlet,
  refuse,
  type Serve,
  unconfirmed,
} from "./open-read.ts";
import { ReadPositions } from "./read-positions.ts";
import { PlatformReads } from "./platform-reads.ts";
import { ageOfAnswer, ageOfList, refuseStale, responseOf } from "./read-staleness.ts";

/** How often a strict read of a sealed zone looks for news of the move. */
const sealedPollMs = 20;

const none: readonly never[] = [];

/**
 * Serves reads from a node's tree. A read waits if its consistency or its causal token requires it,
 * and every response reports its staleness.
 */
export class Reads {
  readonly #member: ServingNode;
  readonly #clock: Clock;
  /** The waits for the positions of causal tokens. */
  readonly positions: ReadPositions;
  readonly #platform: PlatformReads;
  readonly #templates: TemplateChildren;

  constructor(member: ServingNode, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
    this.positions = new ReadPositions(member, clock);
    this.#platform = new PlatformReads(member, clock, this.positions);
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
      return this.#platform.report(open);
    }
    if (request.moveZone ?? request.changeRegion) return this.#platform.work(open);
    const tooMany = request.multiRead && refuseMany(request.multiRead);
    if (tooMany !== undefined) return refuse(request, respond, tooMany);
    const path = pathOf(request);
    const fault = validatePath(path);
    if (fault !== undefined) return this.#platform.withoutPath(open, fault);
    if (request.zoneDigest !== undefined) return this.#platform.digest(open);
    // Reject a caller denied by residency here, instead of redirecting it first.
    const outside = refuseOutsider(this.#member.tree, reader, path);
    if (outside !== undefined) return refuse(request, respond, outside);
    const plan = this.#plan(path, request);
    if (this.#isSettled(plan)) return this.#follow(plan, open);
    // The node has been without a leader for so long that waiting would not help.
    if (!this.#member.serving) return refuse(request, respond, unconfirmed(this.#member));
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

  /** Waits for a read index. */
  #confirm(open: OpenRead): void {
    const { request } = open;
    const done = (passed: boolean, message?: string): void => {
      if (message !== undefined) refuse(request, open.respond, { code: "STALE", message });
      else if (!passed || (open.paced && open.isGone?.()))
        refuse(request, open.respond, unconfirmed(this.#member));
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
    this.positions.wait(after, concerns, open, (refusal) => {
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

  #answer(open: OpenRead, plan: Serve): void {
    const { request, reader, respond } = open;
    const member = this.#member;
    const { tree } = member;
    const path = pathOf(request);
    const isList = (request.children ?? request.multiRead) !== undefined;
    const ageMs = isList ? ageOfList(member, plan, request) : ageOfAnswer(member, plan, path);
    const mayBeTorn = tree.copies.hasTorn || tree.stores.hasSwitching;
    const torn = mayBeTorn ? refuseTornRead(member, request, path) : undefined;
    const stale = torn ?? refuseStale(member, request, plan, ageMs);
    if (stale !== undefined) return refuse(request, respond, stale);
    const hidden = mayHide(tree) && refuseHidden(tree, reader, aspectOf(request), { path });
    if (hidden) return refuse(request, respond, hidden);
    if (!isList)
      respond(responseOf(member, request, path, plan, ageMs, read(tree, reader, request)));
    else if (!this.#awaitsNames(open, plan)) this.#list(open, plan, ageMs);
  }

  /** Holds a client's list back if other clusters must name some of the children. */
  #awaitsNames(open: OpenRead, plan: Serve): boolean {
    const { request, reader, respond, paced } = open;
    const { tree } = this.#member;
    if (!tree.holding.zones.hasOpenTemplates || open.names || request.ownWork) return false;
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
      this.positions.wait(names.positions, () => true, open, onReached);
    };
    // The other half is for the mirror, and for telling the caller which cluster is missing.
    const deadlineMs = Math.ceil((open.deadlineAtMs - this.#clock.nowMs()) / 2);
    this.#templates.ask(questions, request, reader, deadlineMs).then(onNames).catch(crash);
    return true;
  }

  /** Answers a list or a multi read. An answer that outgrows its estimate may be made twice. */
  #list(open: OpenRead, plan: Serve, ageMs: number): void {
    const { request, reader, respond, names } = open;
    const member = this.#member;
    const { tree } = member;
    if (!this.#hasMemory(open, plan, expectedBytes(tree, request))) return;
    const whole = request.children?.isWhole ? undefined : read(tree, reader, request, names);
    if (whole !== undefined && !this.#hasMemory(open, plan, responseBytes(whole))) return;
    const parts = whole
      ? inParts(request, whole)
      : readWholeChildren(tree, reader, pathOf(request), names);
    const part = parts?.next().value ?? whole ?? {};
    const first = meetsProvisional(tree, request) ? { ...part, provisional: true } : part;
    const hasMore = (first.children ?? first.reads)?.more === true;
    const response = responseOf(member, request, pathOf(request), plan, ageMs, first);
    respond(withPositions(response, tree, request, names), hasMore ? parts : undefined);
  }

  /** Deadline of a request, in monotonic milliseconds. */
  deadlineAtMs(request: IRequest, defaultMs: number, nowMs: number = this.#clock.nowMs()): number {
    return nowMs + (request.deadlineMs === 0 ? defaultMs : request.deadlineMs);
  }
}

/** The consistency that a read requests. A sync is strict, or regional in eventual zones. */
function askedBy({ sync, consistency }: IRequest, eventual: boolean): number {
  if (sync === undefined) return consistency;
  return eventual ? Consistency.REGIONAL : Consistency.STRICT;
}

function refuseOutsider(tree: Tree, reader: Reader, path: string): Refusal | undefined {
  return tree.isRestricted ? refuseHidden(tree, reader, "position", { path }) : undefined;
}

function pathsOf(request: IRequest): readonly string[] {
  return request.multiRead?.parts.map(({ path }) => path) ?? [pathOf(request)];
}
