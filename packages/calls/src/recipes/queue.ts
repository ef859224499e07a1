import { kazooMark, LockQueue, tokenOf } from "@meridian/client/rules";
import type { ServingNode } from "@meridian/serving";
import { joinPath, validatePath } from "@meridian/tree";
import {
  type Encodable,
  type IChildren,
  type INode,
  type IPosition,
  MeridianError,
} from "@meridian/wire";
import { listChildren } from "./listing.ts";
import type { Answer, RecipeCall } from "./recipe-call.ts";

/** The node that serves a call. */
export type QueueNode = Pick<ServingNode, "tree" | "place" | "serving">;

/** A contender. */
export interface Place {
  readonly name: string;
  readonly stat: INode["stat"];
}

/** A session's node in a queue. */
export interface PlaceNode {
  readonly path: string;
  readonly stat: Place["stat"];
}

/** A session's standing at a lock or an election, as its owner had it at one moment. */
export class LockStanding extends LockQueue<Place> {
  /** The session's places. It has several only if two of its calls have raced. */
  readonly own: readonly Place[];
  readonly #path: string;
  readonly #session: number;
  readonly #answer: Answer;

  private constructor(path: string, session: number, children: readonly INode[], answer: Answer) {
    super(children.map(({ path: name, stat }) => ({ name, stat })));
    this.#path = path;
    this.#session = session;
    this.#answer = answer;
    this.own = this.places(nameOf(session)).filter(({ stat }) => stat?.ephemeralOwner === session);
  }

  /** Reads the queue at a path. An observer has no session. */
  static async read(call: RecipeCall, path: string, session: number = 0): Promise<LockStanding> {
    for (;;) {
      // oxlint-disable-next-line no-await-in-loop -- the node was created between two reads
      const { children, first } = await listChildren((it) => call.read(it), queryOf(path, session));
      // The refusal for a missing node has no position, from which a watch could start.
      // oxlint-disable-next-line no-await-in-loop -- as above
      const answer = first ?? (await call.read({ exists: { path } }));
      if (answer.response.exists?.stat === undefined)
        return new LockStanding(path, session, children, answer);
    }
  }

  /**
   * Reads the queue as this node has it, which is no older than the call's last step. Returns
   * undefined if the node's cluster does not own the path, or the queue takes several pages.
   */
  static async peek(
    call: RecipeCall,
    node: QueueNode,
    path: string,
    session: number,
  ): Promise<LockStanding | undefined> {
    const { tree, place, serving } = node;
    const isOwn = (): boolean => node.tree.ownership(path).cluster === place.cluster;
    if (!serving || place.tier === "edge" || validatePath(path) !== undefined) return undefined;
    if (tree.cluster === "" || !isOwn()) return undefined;
    try {
      const answer = await call.peek({ children: queryOf(path, session) });
      const { children = [], more = false } = answer.response.children ?? {};
      const isWhole = !more && answer.position.cluster === place.cluster && isOwn();
      return isWhole ? new LockStanding(path, session, children, answer) : undefined;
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

  /** The nodes of the session's places. */
  get ownNodes(): readonly PlaceNode[] {
    return this.own.map((place) => ({ path: this.pathOf(place), stat: place.stat }));
  }

  /** The path of the session's new node, without its number. */
  get newPath(): string {
    return this.pathOf({ name: `${nameOf(this.#session)}${this.endingFor(undefined)}` });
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

function queryOf(path: string, session: number): Encodable<IChildren> {
  return { path, withStats: true, queue: { namePrefix: nameOf(session) } };
}

/** The name of the SDK's contenders, with the session in place of the random part. */
function nameOf(session: number): string {
  return `${session.toString(16).padStart(32, "0")}${kazooMark}`;
}
