import type { Entry, NodeId, SnapshotMark } from "../log/entry.ts";

interface Envelope {
  readonly from: NodeId;
  readonly to: NodeId;
  /** The sender's term. For pre-votes, the term in which the sender would campaign. */
  readonly term: number;
}

/**
 * A message between members of a group. The protocol tolerates loss, duplication and reordering.
 */
export type Message = Envelope &
  (
    | {
        readonly type: "append";
        /** Index of the entry that immediately precedes `entries`. */
        readonly index: number;
        readonly logTerm: number;
        readonly entries: readonly Entry[];
        readonly commit: number;
        /**
         * Set if the append carries only the commit index, to a follower whose log is known to
         * match. The follower responds only if it rejects the append, since an acknowledgement
         * would carry no new information.
         */
        readonly quiet?: true | undefined;
      }
    | {
        readonly type: "append-answer";
        /** If accepted, the last matching index. If rejected, the `index` of the append. */
        readonly index: number;
        readonly reject: boolean;
        /**
         * If rejected, the highest index at which the logs may still match, and the follower's term
         * at that index.
         */
        readonly hint: number;
        readonly logTerm: number;
      }
    | {
        readonly type: "heartbeat";
        readonly commit: number;
        /** Term of the entry at `commit`. A driver may add it, to detect an outdated disk. */
        readonly logTerm?: number | undefined;
        /** Newest read round. */
        readonly context: number;
        /** Send time on the leader's monotonic clock. See `heartbeatTime`. */
        readonly sentMs?: number | undefined;
      }
    | {
        readonly type: "heartbeat-answer";
        /** Copied from the heartbeat, like `sentMs`. */
        readonly context: number;
        readonly sentMs?: number | undefined;
        /** How long after `sentMs` the leader may rely on the sender not to help a candidate. */
        readonly leaseMs?: number | undefined;
      }
    | {
        readonly type: "pre-vote" | "vote";
        /** Index and term of the candidate's last entry. */
        readonly index: number;
        readonly logTerm: number;
        /**
         * Whether the old leader requested this campaign, in which case the voter ignores its
         * lease.
         */
        readonly transfer: boolean;
      }
    | { readonly type: "pre-vote-answer" | "vote-answer"; readonly reject: boolean }
    | { readonly type: "read-index"; readonly context: number }
    | {
        readonly type: "read-index-answer";
        readonly context: number;
        readonly index: number;
        readonly reject: boolean;
      }
    /** A voter with clients asks its leader for permits, and its neighbours for "stored". */
    | { readonly type: "subscribe" }
    /** The log is durable up to `index` at a majority of the leader's site, or at the sender. */
    | { readonly type: "permit" | "stored"; readonly index: number }
    /** Asks a neighbour whether it still has this term, for the read with this context. */
    | { readonly type: "confirm" | "confirm-answer"; readonly context: number }
    /** A read index that only the leader's site has confirmed. It may not be committed yet. */
    | { readonly type: "read-permit"; readonly context: number; readonly index: number }
    | { readonly type: "timeout-now" }
    | {
        /** A follower that lost its log asks which index it must reach before it may vote. */
        readonly type: "recover";
        /** Identifies this run of the follower. The response echoes it. */
        readonly nonce: number;
      }
    | {
        readonly type: "recover-answer";
        readonly nonce: number;
        /** The leader's last index when it received the request. */
        readonly index: number;
      }
    /** The driver transfers the snapshot's data on a separate stream. */
    | { readonly type: "snapshot"; readonly mark: SnapshotMark }
  );
