import type {
  ChildrenOptions,
  CreateOptions,
  MultiOperation,
  ReadOptions,
  VersionOptions,
} from "../options.ts";
import type { OperationOptions } from "../routing/router.ts";
import type { ChildList, Existence, NodeValue } from "./result.ts";

/**
 * The operations of a procedure that needs no session and no watch. `Meridian` implements them, and
 * so does a node that runs the procedure for a caller of its admin API.
 */
export interface PlainTree<Receipt = unknown> {
  get(path: string, options?: ReadOptions): Promise<Pick<NodeValue, "data" | "text" | "stat">>;
  exists(path: string, options?: ReadOptions): Promise<Pick<Existence, "exists">>;
  children(path: string, options?: ChildrenOptions): Promise<PlainList>;
  create(path: string, data: string | Uint8Array, options?: CreateOptions): Promise<unknown>;
  set(path: string, data: string | Uint8Array, options?: VersionOptions): Promise<unknown>;
  delete(path: string, options?: VersionOptions): Promise<unknown>;
  /** @throws {MultiError} if a part is refused. */
  multi(
    operations: readonly MultiOperation[],
    options?: OperationOptions,
  ): Promise<{ readonly receipt: Receipt }>;
}

/** The part of a `ChildList` that such procedures use. */
export type PlainList = Pick<ChildList, "children" | "more" | "isMixed"> &
  Partial<Pick<ChildList, "stat">>;
