import type { MeridianError } from "@meridian/wire";
import type { MultiOperation } from "../../options.ts";
import type { HeldNode } from "./held-node.ts";

/**
 * A lock, permit or leadership that this client holds through an ephemeral node until it is
 * released or lost.
 */
export abstract class Held implements AsyncDisposable {
  /** Path of the client's own znode. */
  readonly path: string;
  /**
   * A fencing token that increases with each new holder. A resource that refuses tokens lower than
   * one it has seen is safe even from a holder that was paused long enough for another client to
   * take over.
   */
  readonly fencingToken: number;
  /**
   * Aborted when the session ends, the znode is deleted, or the client may no longer watch the
   * znode. Another client may then be the holder. The loss is permanent.
   */
  readonly lost: AbortSignal;
  readonly #node: HeldNode;

  constructor(node: HeldNode) {
    this.#node = node;
    this.path = node.path;
    this.fencingToken = node.fencingToken;
    this.lost = node.lost;
    node.hold();
  }

  /**
   * Whether this client is guaranteed to be the holder now, according to its own clock. The result
   * is correct even immediately after a long process pause.
   */
  get isHeld(): boolean {
    return this.#node.isHeld;
  }

  /**
   * How much longer the session is certain to last, even if no server answers any more. It is 0
   * once `isHeld` is false.
   */
  get heldForMs(): number {
    return this.isHeld ? this.#node.aliveForMs : 0;
  }

  /**
   * An operation that makes a `multi` succeed only while this client is the holder. Within the
   * znode's cluster, it is as strong as a fencing token.
   */
  get check(): MultiOperation {
    return { kind: "check", path: this.path };
  }

  /**
   * Why the znode may still exist after `release` or the end of an `await using` scope: the
   * servers' refusal, or an error with the hint "pending" if it will be deleted later. Otherwise
   * undefined.
   */
  get releaseError(): MeridianError | undefined {
    return this.#node.releaseError;
  }

  /**
   * Releases the claim, so that the next waiter in the queue can proceed. Resolves when the servers
   * have deleted the znode, or at the latest when the session has ended. Never deletes another
   * client's znode, and never rejects: see `releaseError`. Every call waits for the same end.
   */
  release(): Promise<void> {
    return this.#node.remove();
  }

  /**
   * Like `release`, but waits at most two seconds. If the servers are unreachable, the release
   * continues in the background.
   */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#node.dispose();
  }
}
