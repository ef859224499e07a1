import {
  CreateMode,
  type Encodable,
  hasCode,
  type ILockRequest,
  type ILockResponse,
  type IMultiOperation,
  MeridianError,
} from "@meridian/wire";
import { type Place, type PlaceNode, LockStanding, type QueueNode } from "./queue.ts";
import type { RecipeCall } from "./recipe-call.ts";
import { withdraw } from "./withdrawal.ts";

/** A node that a call has written, and the version that it left. */
interface Claim {
  readonly path: string;
  readonly version: number;
}

/**
 * One Lock call. Several calls of a session may run at once, at different nodes, and share its
 * place. None may remove a place that another has reported as held.
 *
 * Suppose the call at node A runs out of time, and its retry at node B finds the lock free. B
 * writes the place before it answers, and A removes only the version that it wrote itself. If
 * instead A writes last, it cannot know what B has answered, and removes the place only together
 * with a check that another contender is still ahead.
 */
export class LockCall {
  readonly #call: RecipeCall;
  readonly #request: ILockRequest;
  readonly #session: number;
  #claim: Claim | undefined;
  /** The place that this call has last seen or created. */
  #known: PlaceNode | undefined;
  /** Whether this call may have written a place. */
  #hasWritten = false;

  /** `session` is the id of the request's session. */
  constructor(call: RecipeCall, request: ILockRequest, session: number) {
    this.#call = call;
    this.#request = request;
    this.#session = session;
  }

  /** Joins the queue, or finds the session's place in it, and waits for its turn. */
  contend(node: QueueNode): Promise<Encodable<ILockResponse>> {
    let isFirst = true;
    return this.#call.repeat(() => {
      const step = isFirst ? this.#takeFree(node) : this.#step();
      isFirst = false;
      return step;
    });
  }

  /** Records that the owner of the lock may have given the session a place. */
  onPassedOn(): void {
    this.#hasWritten = true;
  }

  /** Leaves the queue after `contend` has failed, unless the place may be known as held. */
  async giveUp(): Promise<void> {
    if (!this.#hasWritten) return;
    const call = this.#call.aftermath();
    await call.repeat(async () => {
      const queue = await LockStanding.read(call, this.#request.path, this.#session);
      const places = queue.own;
      const place = places.find((it) => queue.pathOf(it) === this.#claim?.path) ?? places[0];
      if (place === undefined) return true;
      return (await this.#leave(queue, place, call)) || undefined;
    });
  }

  /** Whether another node has received the call. That node does the waiting. */
  get #waitsElsewhere(): boolean {
    return !this.#request.tryOnly && this.#call.caller.isPassedOn === true;
  }

  /**
   * Takes a lock that looks free with one write and no other round to the quorum. Every state from
   * that write on has all earlier contenders. In any other case the steps decide.
   */
  async #takeFree(node: QueueNode): Promise<Encodable<ILockResponse> | undefined> {
    const { path } = this.#request;
    const before = await LockStanding.peek(this.#call, node, path, this.#session);
    if (before === undefined || before.blockerOf(undefined) !== undefined) return undefined;
    await this.#enter(before.newPath);
    const queue = await LockStanding.peek(this.#call, node, path, this.#session);
    const [place, extra] = queue?.own ?? [];
    if (queue === undefined || place === undefined || extra !== undefined) return undefined;
    const isFirst = queue.pathOf(place) === this.#claim?.path && !queue.blockerOf(place);
    if (!isFirst || node.tree.session(this.#session) === undefined) return undefined;
    this.#call.caller.signal.throwIfAborted();
    return { held: true, node: queue.pathOf(place), fencingToken: queue.tokenOf(place) };
  }

  async #step(): Promise<Encodable<ILockResponse> | undefined> {
    const { path, tryOnly } = this.#request;
    const queue = await LockStanding.read(this.#call, path, this.#session);
    const [place, extra] = queue.own;
    await this.#follow(queue.ownNodes);
    const blocker = queue.blockerOf(place);
    if (blocker !== undefined && this.#waitsElsewhere) return { held: false };
    if (place === undefined) {
      if (tryOnly && blocker !== undefined) return await this.#confirmed({ held: false });
      await this.#enter(queue.newPath);
    } else if (extra !== undefined) {
      await this.#remove({ path: queue.pathOf(extra), version: -1 }, queue.pathOf(place));
    } else if (this.#claim?.path !== queue.pathOf(place)) {
      await this.#adopt(queue.pathOf(place));
    } else if (blocker === undefined) {
      const fencingToken = queue.tokenOf(place);
      return await this.#confirmed({ held: true, node: queue.pathOf(place), fencingToken });
    } else if (tryOnly || queue.isMisnamed(place)) {
      const hasLeft = await this.#leave(queue, place);
      this.#claim = undefined;
      if (hasLeft) this.#known = undefined;
      if (hasLeft && tryOnly) return { held: false };
    } else {
      // The place itself disappears when the session ends.
      // An `await` here would keep the queue alive in every waiting call.
      return this.#call.changed([queue.pathOf(blocker), queue.pathOf(place)], queue.position);
    }
    return undefined;
  }

  /** Notes the session's place. Throws NO_NODE if Unlock has removed the one before it. */
  async #follow(nodes: readonly PlaceNode[]): Promise<void> {
    const { path, session } = this.#request;
    const gone = nodes.some((it) => it.path === this.#known?.path) ? undefined : this.#known;
    if (gone !== undefined && (await withdraw(this.#call, gone, session))) {
      throw new MeridianError("NO_NODE", `the session has left the queue of ${path} with Unlock`);
    }
    this.#known = nodes[0];
  }

  /** The nodes of a session that has ended may remain for a moment, so the session is asked for. */
  async #confirmed(answer: Encodable<ILockResponse>): Promise<Encodable<ILockResponse>> {
    const { path, session } = this.#request;
    await this.#call.read({ sessionCall: { path } }, session);
    this.#call.caller.signal.throwIfAborted();
    return answer;
  }

  async #enter(path: string): Promise<void> {
    const { data, session } = this.#request;
    const create = { path, data, mode: CreateMode.EPHEMERAL_SEQUENTIAL, parents: true };
    this.#call.caller.signal.throwIfAborted();
    this.#hasWritten = true;
    this.#claim = undefined;
    const { response } = await this.#call.write({ create }, session);
    this.#claim = { path: response.node?.path ?? "", version: 0 };
    this.#known = response.node;
  }

  /** The write also waits for the acknowledgements that the place may still lack. */
  async #adopt(path: string): Promise<void> {
    const { data, session } = this.#request;
    this.#call.caller.signal.throwIfAborted();
    this.#hasWritten = true;
    this.#claim = undefined;
    try {
      const { response } = await this.#call.write({ set: { path, data, version: -1 } }, session);
      this.#claim = { path, version: response.node?.stat?.version ?? 0 };
    } catch (error) {
      if (!hasCode(error, "NO_NODE")) throw error;
    }
  }

  /** Removes a place if that is safe. Returns false if the queue must be read again. */
  async #leave(queue: LockStanding, place: Place, call = this.#call): Promise<boolean> {
    const path = queue.pathOf(place);
    const claim = this.#claim?.path === path ? this.#claim : undefined;
    if (claim?.version === 0) return await this.#remove(claim, undefined, call);
    const blocker = queue.blockerOf(place);
    if (blocker === undefined) return true;
    const version = claim?.version ?? place.stat?.version ?? 0;
    return await this.#remove({ path, version }, queue.pathOf(blocker), call);
  }

  /** Deletes a node while `ahead` exists. Returns false if one of the two is gone. */
  async #remove(claim: Claim, ahead: string | undefined, call = this.#call): Promise<boolean> {
    const operations: Encodable<IMultiOperation>[] = [{ delete: claim }];
    if (ahead !== undefined) operations.unshift({ check: { path: ahead, version: -1 } });
    try {
      await call.write({ multi: { operations } }, this.#request.session);
    } catch (error) {
      if (hasCode(error, "NO_NODE")) return false;
      // After BAD_VERSION, the place belongs to a later call.
      if (!hasCode(error, "BAD_VERSION")) throw error;
    }
    return true;
  }
}
