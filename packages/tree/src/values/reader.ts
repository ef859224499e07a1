import type { Operation } from "../command.ts";
import { joinPath, nameOf } from "@meridian/zones";
import type { Failure } from "../failure.ts";
import type { Key } from "../keys/key-path.ts";
import type { KeyRange } from "../keys/key-range.ts";
import { visitKeys } from "../keys/key-walk.ts";
import { damagedData } from "../nodes/data-checksum.ts";
import { type StoredValue, withStored } from "../nodes/stored-value.ts";
import type { Znode } from "../nodes/znode.ts";
import type { State } from "../state.ts";
import type { HistoryPart } from "../history/transaction-page.ts";
import type { Census, Span } from "./operation.ts";
import { lastChange, takeCensus } from "./span.ts";
import { hasValue, type Value, valueOf, withSecret } from "./value.ts";
import { mayHideKeys, refuseStep, type ValueTarget } from "./value-access.ts";

/** A child of a node. */
export interface Listed {
  readonly name: string;
  readonly value: Value | undefined;
  readonly hasChildren: boolean;
}

/** A key-value view of a tree. `ValueOperation` defines which nodes have a value. */
export class ValueReader {
  readonly #state: State;
  readonly #isChecked: boolean;

  /** With `isChecked`, data that has changed in memory is unreadable. Commands do not check. */
  constructor(state: State, isChecked: boolean = false) {
    this.#state = state;
    this.#isChecked = isChecked;
  }

  /** The value of a path, or undefined if there is none. */
  get(path: string): Value | undefined {
    const node = this.#state.nodes.get(path);
    return node !== undefined && hasValue(node) ? this.#valueOf(node) : undefined;
  }

  /** Visits the keys of a range below a root in byte order, until `visit` returns false. */
  visitKeys(root: string, range: KeyRange, visit: (key: Key, value: () => Value) => boolean): void {
    visitKeys(this.#state.nodes, root, range, (key, node) => visit(key, () => this.#valueOf(node)));
  }

  /** Whether a session owns a node with a matching path, in this cluster's zones or its mirrors. */
  ownsSome(session: number, matches: (path: string) => boolean): boolean {
    return !this.#state.nodes.ownedBy(session).visit(undefined, ({ path }) => !matches(path));
  }

  /**
   * Whether an operation may delete more than `count` keys or ephemeral nodes in one step. With
   * `isWeighed`, each entry of an access control list counts as a node, since it takes as long.
   */
  mayDeleteMore(operation: Operation, count: number, isWeighed: boolean = false): boolean {
    const { nodes } = this.#state;
    if (nodes.size <= count && (!isWeighed || nodes.accessBytes === 0)) return false;
    if (operation.kind === "close-session")
      return this.#ownMore([operation.session], count, isWeighed);
    if (operation.kind === "expire-sessions")
      return this.#ownMore(operation.sessions, count, isWeighed);
    if (operation.kind !== "values") return false;
    let left = count;
    for (const step of operation.operations) {
      if (step.kind === "clear-keys")
        visitKeys(
          nodes,
          step.root,
          step.range,
          (_, it) => (left -= isWeighed ? weightOf(it) : 1) >= 0,
        );
      if (left < 0) return true;
    }
    return false;
  }

  #ownMore(sessions: readonly number[], count: number, isWeighed: boolean): boolean {
    let left = count;
    return sessions.some((session) => {
      const owned = this.#state.nodes.ownedBy(session);
      if (!isWeighed) return owned.size > count;
      return !owned.visit(undefined, (node) => (left -= weightOf(node)) >= 0);
    });
  }

  /** Lists up to `limit` children of a node in code unit order, starting at the name `from`. */
  list(path: string, from: string, limit: number): readonly Listed[] {
    const listed: Listed[] = [];
    const first = from === "" ? undefined : joinPath(path, from);
    this.#state.nodes.get(path)?.children?.visit(first, (child) => {
      const value = hasValue(child) ? valueOf(child) : undefined;
      listed.push({ name: nameOf(child.path), value, hasChildren: child.numChildren > 0 });
      return listed.length < limit;
    });
    return listed;
  }

  /**
   * Summarises the values in the given spans, so that a write can be made conditional on them with
   * `expect-spans`.
   */
  census(spans: readonly Span[]): Census {
    return takeCensus(this.#state.nodes, spans);
  }

  /**
   * A log index after which nothing in the given spans was created, deleted or changed. It may be
   * later than necessary, because changes outside the spans count too.
   */
  lastChange(spans: readonly Span[]): number {
    return lastChange(this.#state.nodes, spans);
  }

  /** The refusal that access rules or lists would give a caller's step, if it applied now. */
  refuse(identities: readonly string[], step: ValueTarget): Failure | undefined {
    return refuseStep(this.#state, identities, step);
  }

  /** Makes the history retain replaced values at or below a path from now on. */
  keepVersions(root: string): void {
    this.#state.nodes.versioned.add(root);
    this.#state.versions.begin(this.#state.appliedIndex);
  }

  /** See `ValueStore.hold`. A reader that keeps values for longer than a request calls this. */
  hold(values: readonly StoredValue[]): () => void {
    return this.#state.nodes.valueStore?.hold(values) ?? (() => undefined);
  }

  /** Whether the tree has the root of any key-value store. */
  get hasRoots(): boolean {
    return this.#state.nodes.versioned.count > 0;
  }

  /** The root of the key-value store at a path, and whether this server keeps its versions. */
  rootAt(path: string): { readonly root: string; readonly isKept: boolean } | undefined {
    const { versioned } = this.#state.nodes;
    const root = versioned.rootOf(path);
    return root === undefined ? undefined : { root, isKept: versioned.covers(path) };
  }

  /** Lowest index after which `since` has all transactions of the store at a root. */
  floorAt(root: string): number {
    return this.#state.versions.floorAt(root);
  }

  /**
   * Returns a batch of the transactions after a local index, or undefined if they are no longer
   * retained. Changes that are not at or below `path` may be omitted.
   * @throws {UnreadableValueError}
   */
  since(index: number, path: string): HistoryPart | undefined {
    return this.#state.versions.since(index, path);
  }

  /** Whether a node at or below a path has a restrictive access control list. */
  isGuardedAt(path: string): boolean {
    return this.#state.nodes.isGuardedAt(path);
  }

  /** See `mayHideKeys`. */
  mayHideKeys(root: string, range: KeyRange): boolean {
    return mayHideKeys(this.#state, root, range);
  }

  #valueOf(node: Znode): Value {
    const session = node.owner === undefined ? undefined : this.#state.sessions.get(node.owner);
    const isDamaged = this.#isChecked && !this.#state.nodes.digest.isIntact(node);
    const value = isDamaged ? withStored(valueOf(node), damagedData(node)) : valueOf(node);
    return session === undefined ? value : withSecret(value, session.secret);
  }
}

function weightOf({ acl }: Znode): number {
  return 1 + (acl?.length ?? 0);
}
