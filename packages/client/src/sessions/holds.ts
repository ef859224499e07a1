import { OwnedNodes } from "./owned-nodes.ts";

/**
 * What the application holds through a session, and has not released. If the session ends, the
 * application may not notice at once. So its plain writes fail until this is empty.
 */
export class Holds {
  /** The ephemeral znodes that it has created itself. Only `renew` releases them once lost. */
  readonly created: OwnedNodes = new OwnedNodes();
  /** The locks, permits, leaderships and visits that recipes have handed to it. */
  readonly handles: Set<object> = new Set();

  get isEmpty(): boolean {
    return this.handles.size === 0 && this.created.paths?.size === 0;
  }
}
