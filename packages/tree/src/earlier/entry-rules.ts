/**
 * The rules by which a log entry is applied, where releases have changed them.
 *
 * A stored entry must keep the outcome that it had when it was committed. A member cannot tell at
 * open which of its entries are committed, so old entries are not migrated. Each release marks its
 * entries with the rules that it has instead, and the codec sets these flags from those marks. All
 * default to false.
 */
export interface EntryRules {
  /** The entry is checked against `firstBounds`. */
  readonly hasFirstBounds?: boolean;
  /**
   * A delete loses to every concurrent write, except under `lww`, and a provisional write does not
   * record its condition.
   */
  readonly hasEarlierMerges?: boolean;
  /** For a multi that applies differences: a counter may leave its range. */
  readonly hasUnboundedSums?: boolean;
  /** For a create with `parents`, also in a multi: no ACL keeps it from creating ancestors. */
  readonly hasUnguardedAncestors?: boolean;
  /**
   * For a provisional write: a znode has only the children that the mirror shows, and the ancestors
   * that the write creates stay absent until it settles.
   */
  readonly hasMirroredParents?: boolean;
  /**
   * For a command that brings a zone table: it may leave a moved store's nodes for `reap` commands
   * to drop. New entries have it.
   */
  readonly dropsInSteps?: boolean;
  /**
   * For a part of a copy: it replaces a node that lags only in its sequence counter. New entries
   * have it.
   */
  readonly copiesCounters?: boolean;
  /**
   * Access control lists match the client's IPv6 address as a number, and so by network, not only
   * by its text. New entries have it.
   */
  readonly parsesIpv6?: boolean;
  /**
   * The record of a migration from ZooKeeper takes no sequence number of its target, and a delete
   * takes records along if they are the znode's only children. New entries that need it have it.
   */
  readonly hidesRecords?: boolean;
  /** A `created` is ignored, and quotas refuse claims; see `meetsRecipeRules`. */
  readonly lacksRecipeRules?: boolean;
}
