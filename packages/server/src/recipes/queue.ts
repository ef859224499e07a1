import {
  endingBehind,
  inOrder,
  inTurns,
  isMisnamed,
  kazooMark,
  type Place,
  tokenOf,
  unnumberedBefore,
} from "@meridian/client/rules";
import type { ServingNode } from "@meridian/serving";
import { joinPath, validatePath } from "@meridian/tree";
import { type INode, type IPosition, MeridianError } from "@meridian/wire";
import { listChildren } from "./listing.ts";
import type { Answer, RecipeCall } from "./recipe-call.ts";

/** The node that serves a call. */
export type QueueNode = Pick<ServingNode, "tree" | "place" | "serving">;

/** A session's node in a queue. */
export interface PlaceNode {
  readonly path: string;
  readonly stat: Place["stat"];
}

/** The contenders for a lock or a leadership, as its owner had them at one moment. */
export class Queue {
  /** The numbered contenders, in order of arrival. */
  readonly places: readonly Place[];
  readonly #path: string;
  readonly #children: readonly Omit<Place, "number">[];
  readonly #answer: Answer;

  private constructor(path: string, children: readonly INode[], answer: Answer) {
    this.#path = path;
    this.#children = children.map(({ path: name, stat }) => ({ name, stat }));
    this.#answer = answer;
    this.places = inOrder(this.#children);
  }

  /** Reads the queue at a path. */
  static async read(call: RecipeCall, path: string): Promise<Queue> {
    for (;;) {
      // oxlint-disable-next-line no-await-in-loop -- the node was created between two reads
      const { children, first } = await listChildren((it) => call.read(it), {
        path,
        withStats: true,
      });
      // The refusal for a missing node has no position, from which a watch could start.
      // oxlint-disable-next-line no-await-in-loop -- as above
      const answer = first ?? (await call.read({ exists: { path } }));
      if (answer.response.exists?.stat === undefined) return new Queue(path, children, answer);
    }
  }

  /**
   * Reads the queue as this node has it, which is no older than the call's last step. Returns
   * undefined if the node's cluster does not own the path, or the queue takes several pages.
   */
  static async peek(call: RecipeCall, node: QueueNode, path: string): Promise<Queue | undefined> {
    const { tree, place, serving } = node;
    const isOwn = (): boolean => node.tree.ownership(path).cluster === place.cluster;
    if (!serving || place.tier === "edge" || validatePath(path) !== undefined) return undefined;
    if (tree.cluster === "" || !isOwn()) return undefined;
    try {
      const answer = await call.peek({ children: { path, withStats: true } });
      const { children = [], more = false } = answer.response.children ?? {};
      const isWhole = !more && answer.position.cluster === place.cluster && isOwn();
      return isWhole ? new Queue(path, children, answer) : undefined;
    } catch (error) {
      // A strict read meets the same refusal, unless this node lags.
      if (error instanceof MeridianError) return undefined;
      throw error;
    }
  }

  /** The state that the queue reflects. */
  get position(): IPosition {
    return this.#answer.position;
  }

  /** The contender whose turn it is, of any recipe. */
  get holder(): Place | undefined {
    return inTurns(this.#children)[0];
  }

  /** The places of a session. It has several only if two of its calls have raced. */
  placesOf(session: number): readonly Place[] {
    return this.places.filter(({ name, stat }) => {
      return stat?.ephemeralOwner === session && name.startsWith(nameOf(session));
    });
  }

  /** The nodes of a session's places. */
  nodesOf(session: number): readonly PlaceNode[] {
    return this.placesOf(session).map((place) => ({ path: this.pathOf(place), stat: place.stat }));
  }

  /** The path of a session's new node, without its number. */
  newPathFor(session: number): string {
    return this.pathOf({ name: `${nameOf(session)}${endingBehind(this.places)}` });
  }

  /** The contender that a place, or else a newcomer, must wait for. */
  blockerOf(place: Place | undefined): Place | undefined {
    return this.#before(place).at(-1) ?? unnumberedBefore(this.#children, place?.stat).at(-1);
  }

  /** Whether a place must be taken anew, under a name that other recipes understand. */
  isMisnamed(place: Place): boolean {
    return isMisnamed(place, this.#before(place));
  }

  pathOf({ name }: Pick<Place, "name">): string {
    return joinPath(this.#path, name);
  }

  /** The fencing token that a contender has, or will have, as the holder. */
  tokenOf({ stat }: Place): number {
    if (stat === undefined) {
      throw new MeridianError("CORRUPT", `a contender at ${this.#path} is listed without its stat`);
    }
    return tokenOf(stat, { position: this.position, fence: this.#answer.response.fence });
  }

  #before(place: Place | undefined): readonly Place[] {
    return place === undefined ? this.places : this.places.slice(0, this.places.indexOf(place));
  }
}

/**
 * Checks that a path can have a queue.
 * @throws {MeridianError} BAD_ARGUMENTS if a contender's name would be taken for that of a region.
 */
export function checkQueue(tree: QueueNode["tree"], path: string): void {
  if (validatePath(path) !== undefined) return;
  const { cluster, zone } = tree.ownership(joinPath(path, nameOf(0)));
  if (cluster !== nameOf(0)) return;
  const message = `each child of ${path} is a zone (${zone.prefix}): lock a path within one`;
  throw new MeridianError("BAD_ARGUMENTS", message);
}

/** The name of the SDK's contenders, with the session in place of the random part. */
function nameOf(session: number): string {
  return `${session.toString(16).padStart(32, "0")}${kazooMark}`;
}
