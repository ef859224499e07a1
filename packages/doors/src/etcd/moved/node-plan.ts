import {
  isWithin,
  joinPath,
  parentOf,
  type Stat,
  type Tree,
  type Value,
  type ValueOperation,
  tablesPath,
} from "@meridian/tree";
import { CreateMode, type Encodable, type IMultiOperation } from "@meridian/wire";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";

/** A multi that is equivalent to a key-value write. */
export interface NodePlan {
  /** The multi's operations. Empty if the write is a no-op. */
  readonly operations: readonly Encodable<IMultiOperation>[];
  /** The session that owns the created znodes, or 0 for none. */
  readonly owner: number;
}

type Put = Extract<ValueOperation, { kind: "put" }>;
type Part = Encodable<IMultiOperation>;

/** Name prefix of the temporary sequential nodes that detect concurrent creates. */
const witness = "%!seen-";
const nothing = new Uint8Array(0);

/**
 * Plans a write to keys that another cluster owns, based on the local mirror. The plan commits only
 * if the state that it depends on is unchanged at the owner. Returns undefined if the mirror has
 * changed since the write was drafted.
 * @throws {EtcdError} if the write cannot be expressed as a multi.
 */
export function planOf(tree: Tree, operations: readonly ValueOperation[]): NodePlan | undefined {
  const planner = new Planner(tree, operations);
  return operations.every((operation) => planner.add(operation)) ? planner.plan() : undefined;
}

class Planner {
  readonly #tree: Tree;
  /** The paths being put. They need no absence check, since a create fails if the znode exists. */
  readonly #put: ReadonlySet<string>;
  readonly #guarded = new Set<string>();
  readonly #made = new Set<string>();
  readonly #checks: Part[] = [];
  readonly #writes: Part[] = [];
  #owner = 0;

  constructor(tree: Tree, operations: readonly ValueOperation[]) {
    this.#tree = tree;
    this.#put = new Set(operations.flatMap((each) => (each.kind === "put" ? [each.path] : [])));
  }

  /** Adds an operation to the plan. Returns false if its precondition fails. */
  add(operation: ValueOperation): boolean {
    switch (operation.kind) {
      case "expect":
        return this.#expect(operation.path, operation.mzxid);
      case "put":
        this.#write(operation);
        return true;
      case "clear":
        this.#clear(operation.path);
        return true;
      case "compare":
      case "compare-keys":
      case "branch":
      case "abort":
      case "expect-spans":
      case "clear-keys":
      case "clear-spans":
        throw cannot("only single keys are supported in transactions, not ranges");
    }
  }

  plan(): NodePlan {
    const operations = this.#writes.length === 0 ? [] : [...this.#checks, ...this.#writes];
    return { operations, owner: this.#owner };
  }

  #expect(path: string, mzxid: number): boolean {
    const value = this.#tree.values.get(path);
    if ((value?.stat.mzxid ?? 0) !== mzxid) return false;
    const stat = this.#tree.stat(path);
    if (stat === undefined && this.#put.has(path)) return true;
    if (stat !== undefined) this.#checks.push({ check: { path, version: stat.version } });
    this.#guard(path);
    return true;
  }

  /**
   * Makes the plan fail if the znode at `path` or an ancestor has been created since the plan was
   * made. A version check is not enough: when a lock changes hands, the next holder recreates it
   * with version 0.
   *
   * A sequence number counts all children ever created under a parent. The plan creates a
   * sequential node and deletes it by its expected name, which fails if another child was created
   * in the meantime.
   */
  #guard(path: string): void {
    const { prefix } = this.#tree.ownership(path).zone;
    // A zone's root znode exists as long as the zone does.
    const top = depthOf(prefix);
    for (let at = path; depthOf(at) > top;) {
      // Znodes implied by the zone table are never deleted.
      if (this.#tree.stat(at)?.czxid === 0) return;
      at = parentOf(at);
      const stat = this.#tree.stat(at);
      if (this.#guarded.has(at) || stat === undefined || stat.ephemeralOwner !== 0) continue;
      this.#guarded.add(at);
      const begin = `${at === "/" ? "" : at}/${witness}`;
      const name = begin + String(this.#nextNumber(at, stat)).padStart(10, "0");
      this.#checks.push(
        { create: { path: begin, mode: CreateMode.PERSISTENT_SEQUENTIAL } },
        { delete: { path: name, version: -1 } },
      );
    }
  }

  /** The next sequence number under `path`. `cversion` counts a deleted child twice. */
  #nextNumber(path: string, { cversion, numChildren }: Stat): number {
    // The zone table and the znodes that it creates are not counted.
    const hasMade = this.#tree.zonesInForce.some(({ prefix }) => {
      return path === "/" || path === tablesPath || (prefix !== path && isWithin(prefix, path));
    });
    const { names } = (hasMade && this.#tree.children(path)) || { names: [] };
    const made = names.filter((name) => this.#tree.stat(joinPath(path, name))?.czxid === 0);
    return (cversion + numChildren - made.length) / 2;
  }

  #write({ path, data, owner }: Put): void {
    const value = this.#tree.values.get(path);
    if (value !== undefined) return this.#replace(path, value, { data, owner });
    if (this.#tree.stat(path) !== undefined) {
      throw cannot("a znode that exists only as a parent cannot become a key");
    }
    if (data === undefined || owner === undefined) throw refusal("keyNotFound");
    if (owner !== 0 && this.#owner !== 0 && owner !== this.#owner) {
      throw cannot("all keys of a transaction must have the same lease");
    }
    this.#owner = owner || this.#owner;
    this.#makeAbove(path);
    const plain = data.byteLength === 0 ? "VALUE" : "PERSISTENT";
    const mode = CreateMode[owner === 0 ? plain : "EPHEMERAL"];
    this.#writes.push({ create: { path, data, mode } });
  }

  #replace(path: string, value: Value, { data, owner }: Pick<Put, "data" | "owner">): void {
    const { version, ephemeralOwner } = value.stat;
    if (owner !== undefined && owner !== ephemeralOwner) {
      throw cannot("the lease of an existing key cannot be changed");
    }
    if (ephemeralOwner !== 0) this.#guard(path);
    this.#writes.push({ set: { path, data: data ?? value.data, version } });
  }

  #clear(path: string): void {
    const value = this.#tree.values.get(path);
    if (value === undefined) return;
    if (value.stat.numChildren > 0)
      throw cannot("a key cannot be deleted before the keys below it");
    this.#writes.push({ delete: { path, version: value.stat.version } });
  }

  /** Creates missing ancestors as containers, which are deleted automatically once empty. */
  #makeAbove(path: string): void {
    const above = parentOf(path);
    if (this.#tree.stat(above) !== undefined || this.#made.has(above)) return;
    this.#makeAbove(above);
    this.#made.add(above);
    const mode = CreateMode.CONTAINER;
    this.#writes.push({ create: { path: above, data: nothing, mode } });
  }
}

function depthOf(path: string): number {
  return path === "/" ? 0 : path.split("/").length - 1;
}

function cannot(what: string): EtcdError {
  const message = `meridian: these keys have moved to another region, where ${what}`;
  return new EtcdError(StatusCode.FAILED_PRECONDITION, message);
}
