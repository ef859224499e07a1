/** A caller that a server turned away, for the node's log. */
export interface Refusal {
  /** Address of the caller, without its port. */
  readonly from: string;
  /** What the caller has proved of itself, as `scheme:id`. Absent: nothing. */
  readonly who?: readonly string[];
  /** What is wrong and what to do. The caller learns the same if it gets an answer at all. */
  readonly reason: string;
}

/** Receives every refusal. A flood of them is the receiver's to bound. */
export type OnRefusal = (refusal: Refusal) => void;
