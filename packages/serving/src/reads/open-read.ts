import type { AnswerMemory } from "@meridian/transport";
import { validatePath } from "@meridian/tree";
import type { IRequest } from "@meridian/wire";
import type { Reader } from "../access/visibility.ts";
import type { ServingNode } from "../serving-node.ts";
import type { PacedReads } from "./paced-reads.ts";
import type { Respond } from "./respond.ts";
import type { ReadPlan } from "./read-plan.ts";
import type { WholeNames } from "./template-children.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";

/** The plan of a read that this node serves. */
export type Serve = Extract<ReadPlan, { kind: "serve" }>;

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
export interface OpenRead extends ReadOutlet {
  readonly request: IRequest;
  readonly reader: Reader;
  readonly deadlineAtMs: number;
  readonly respond: Respond;
  readonly early: EarlyBarrier | undefined;
  names?: WholeNames;
}

/** Passes on the outcome of a barrier that has begun already. See `ServingNode.barrier`. */
export type EarlyBarrier = (done: Parameters<ServingNode["barrier"]>[1]) => void;

/** The path that decides where a read is served, or "" if it has none. */
export function pathOf(request: IRequest): string {
  const { get, exists, children, sync, getAccess, descendants, zoneDigest } = request;
  if (request.multiRead !== undefined) {
    return request.multiRead.parts.find(({ path }) => !validatePath(path))?.path ?? "/";
  }
  const around = getAccess ?? descendants ?? zoneDigest;
  return (get ?? exists ?? children ?? sync ?? around)?.path ?? "";
}

/** Answers a read with a refusal. */
export function refuse({ id }: IRequest, respond: Respond, refusal: Refusal): void {
  respond({ id, error: encodeRefusal(refusal) });
}

/** The refusal of a read for which a node got no read index. */
export function unconfirmed({ place }: Pick<ServingNode, "place">): Refusal {
  if (place.tier === "edge") {
    const message = `${place.node} is an edge: send this request to a member of ${place.cluster}`;
    return { code: "UNSUPPORTED", message };
  }
  const code = place.tier === "global" ? "GLOBAL_UNAVAILABLE" : "REGION_UNAVAILABLE";
  const message = `no quorum of cluster ${place.cluster} confirmed the read in time`;
  return { code, message };
}
