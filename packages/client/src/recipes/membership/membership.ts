import { hasCode, invalidArgument, type MeridianError } from "@meridian/wire";
import { nameOf } from "@meridian/zones";
import { listed, readable } from "../../operations/child-list.ts";
import type { Listed } from "../../operations/result.ts";
import type { Stat } from "../../operations/receipt.ts";
import { withText } from "../../operations/text.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { ReadOptions } from "../../options.ts";
import type { RenewingContext } from "../recipe-context.ts";
import { Recipe } from "../recipe.ts";
import { CachedSubtree, type CachedSubtreeOptions } from "../subtree/cached-subtree.ts";
import { type CachedNode, parentOf } from "../subtree/subtree-table.ts";
import { WaitLimit, type WaitOptions } from "../waiting/wait-limit.ts";
import { firstCreation } from "./first-creation.ts";
import { PersistentNode } from "./persistent-node.ts";

/** Options for joining a membership list. */
export interface JoinOptions extends WaitOptions {
  /** The member's name in the membership list: one path component. Defaults to a random name. */
  readonly name?: string | undefined;
  /** Data that other clients see, such as an address or a version. Empty by default. */
  readonly data?: string | Uint8Array | undefined;
}

/** A member of a membership list, as other clients see it. */
export interface GroupMember {
  readonly name: string;
  readonly data: Uint8Array;
  readonly text: string;
  /** Id of the session that owns the member's znode. */
  readonly session: number;
  /** When the member joined or rejoined, according to the servers' clock. For display only. */
  readonly sinceMs: number;
}

/** A change in a membership list. */
export interface MembershipChange {
  /** The kind of change. `present` means that the member existed when the iteration began. */
  readonly kind: "present" | "joined" | "changed" | "left";
  /** The member after the change, or before it if it has left. */
  readonly member: GroupMember;
  /**
   * Set on the first change after the membership list had to be read again. The differences come in
   * no particular order, and lack members that came and went meanwhile.
   */
  readonly followsGap?: true;
}

/** A membership list of ephemeral znodes. Requires a strict or regional zone. */
export class Membership extends Recipe<RenewingContext> {
  /** Use `Meridian.membership` instead of calling this constructor. */
  constructor(context: RenewingContext, path: string) {
    super(context, path);
  }

  /**
   * Joins the membership list. Resolves when other clients can see the member. If its session ends,
   * the member rejoins in the next one; use a lock if that must not happen. If the name is in use,
   * the call waits until it is free. On error, the client is not a member.
   * @throws {MeridianError} UNSUPPORTED in an eventual zone; BAD_PATH for an invalid name; DEADLINE
   * after `deadlineMs`; the signal's abort reason.
   */
  async join(options: JoinOptions = {}): Promise<OwnMembership> {
    checkOptions(options, optionNames.join);
    const { runtime } = this.context;
    const { name = Buffer.from(runtime.randomBytes(8)).toString("hex"), data = "" } = options;
    if (typeof name !== "string" || name === "" || name.includes("/")) {
      throw invalidArgument("a member name must be a single path component", name, "BAD_PATH");
    }
    using limit = new WaitLimit(runtime, this.path, options);
    limit.signal.throwIfAborted();
    const node = new PersistentNode(this.context, `${this.path}/${name}`, data);
    await firstCreation(node, limit);
    return new OwnMembership(name, node);
  }

  /** The members, sorted by name. */
  async members(options: ReadOptions = {}): Promise<Listed<GroupMember>> {
    try {
      const wanted = { ...options, withStats: true, withData: true };
      const list = await this.client.children(this.path, wanted);
      const members = readable(this.path, list).flatMap(({ name, stat, data }) => {
        return stat === undefined || data === undefined ? [] : membersOf(name, data, stat);
      });
      return listed(list, members);
    } catch (error) {
      if (hasCode(error, "NO_NODE")) return [];
      throw error;
    }
  }

  /**
   * Yields the current members, and then every change. A member that rejoins in a new session is
   * reported as leaving and then joining. The options are those of `Meridian.cachedSubtree`.
   */
  async *changes(options: CachedSubtreeOptions = {}): AsyncGenerator<MembershipChange, undefined> {
    await using cached = new CachedSubtree(this.context, this.path, options);
    let hasGap = false;
    const marked = (change: MembershipChange): MembershipChange => {
      if (!hasGap) return change;
      hasGap = false;
      return { ...change, followsGap: true };
    };
    for await (const { kind, path, node, previous } of cached) {
      hasGap ||= kind === "reset";
      if (kind === "reset" || parentOf(path) !== this.path) continue;
      const [before] = memberIn(previous);
      const [after] = memberIn(node);
      if (before !== undefined && before.session !== after?.session) {
        yield marked({ kind: "left", member: before });
      }
      if (after === undefined) continue;
      if (kind === "initial") yield marked({ kind: "present", member: after });
      else if (before?.session === after.session) yield marked({ kind: "changed", member: after });
      else yield marked({ kind: "joined", member: after });
    }
    return undefined;
  }
}

/** This client's place in a membership list, which lasts until it leaves. */
export class OwnMembership implements AsyncDisposable {
  readonly name: string;
  readonly #node: PersistentNode;

  /** Use `Membership.join` instead of calling this constructor. */
  constructor(name: string, node: PersistentNode) {
    this.name = name;
    this.#node = node;
  }

  get path(): string {
    return this.#node.path;
  }

  /**
   * Whether other clients can see the member. The member is absent after a session ends and until
   * the next one starts.
   */
  get isPresent(): boolean {
    return this.#node.isPresent;
  }

  /**
   * Calls `listener` when the member appears or disappears, until the returned function is called.
   */
  onPresence(listener: (isPresent: boolean) => void): () => void {
    return this.#node.onPresence(listener);
  }

  /** Changes the data that other clients see. See `PersistentNode.setData`. */
  setData(data: string | Uint8Array, options: WaitOptions = {}): Promise<void> {
    return this.#node.setData(data, options);
  }

  /**
   * Why the znode may still exist after `leave`, or undefined if it does not. See
   * `HeldLock.releaseError`.
   */
  get releaseError(): MeridianError | undefined {
    return this.#node.releaseError;
  }

  /**
   * Leaves the membership list. Resolves once other clients can see that the member has left, or
   * once its removal at the end of the session is guaranteed.
   */
  leave(): Promise<void> {
    return this.#node.close();
  }

  /**
   * Like `leave`, but waits at most two seconds. If the servers are unreachable, the departure
   * continues in the background.
   */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#node[Symbol.asyncDispose]();
  }
}

function memberIn(node: CachedNode | undefined): readonly GroupMember[] {
  return node === undefined ? [] : membersOf(nameOf(node.path), node.data, node.stat);
}

/** Converts a node to a list of one member, or to an empty list if the node is not ephemeral. */
function membersOf(name: string, data: Uint8Array, stat: Stat): readonly GroupMember[] {
  const { ephemeralOwner: session, ctimeMs: sinceMs } = stat;
  if (session === 0) return [];
  return [withText(name, { name, data, session, sinceMs })];
}
