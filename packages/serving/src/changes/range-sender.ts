import { mayHold, type Tree, UnreadableValueError } from "@meridian/tree";
import type { Encodable, IRangePart, IRangeRequest } from "@meridian/wire";
import { validatePrefix } from "@meridian/zones";
import { encodeChange } from "../codec/change-codec.ts";
import { frameBytesMax } from "./frame-sizes.ts";

/** Maximum number of open requests on a stream. A consumer repeats those that get no answer. */
const requestsMax = 64;

/** Answers one cluster's requests for ranges, in turns. */
export class RangeSender {
  readonly #region: string;
  readonly #requests = new Map<string, IRangeRequest>();

  /** `region` is the consumer's. */
  constructor(region: string) {
    this.#region = region;
  }

  /** Takes requests. */
  ask(requests: readonly IRangeRequest[]): void {
    for (const request of requests) {
      this.#requests.delete(request.prefix);
      const isValid = validatePrefix(request.prefix) === undefined;
      if (isValid && this.#requests.size < requestsMax) this.#requests.set(request.prefix, request);
    }
  }

  /** The request to answer next. It waits while this tree lacks its table, or has it torn. */
  due({ holding: { zones }, copies }: Tree): IRangeRequest | undefined {
    for (const request of this.#requests.values()) {
      const { prefix, epoch } = request;
      if (zones.placements.epoch < epoch || copies.mixedAt(prefix, false) !== undefined) continue;
      if (zones.epochOf(prefix) === epoch && mayHold(zones.ownership(prefix), this.#region)) {
        return request;
      }
      this.#requests.delete(prefix);
    }
    return undefined;
  }

  /** Reads the next part. The consumer must have been sent all changes so far. */
  next(tree: Tree): Encodable<IRangePart> | undefined {
    const request = this.due(tree);
    if (request === undefined) return undefined;
    const { prefix, afterPath, parts } = request;
    const part = partOf(tree, prefix, afterPath);
    this.#requests.delete(prefix);
    if (part === undefined) return undefined;
    if (parts > 1 && part.toPath !== "") {
      this.#requests.set(prefix, { ...request, afterPath: part.toPath, parts: parts - 1 });
    }
    return { ...part, nodes: part.nodes.map(encodeChange) };
  }
}

/** Undefined if a value is damaged. The member raises an alarm, and the consumer asks again. */
function partOf({ ranges }: Tree, prefix: string, afterPath: string) {
  try {
    return ranges.read(prefix, afterPath, frameBytesMax);
  } catch (error) {
    if (error instanceof UnreadableValueError) return undefined;
    throw error;
  }
}
