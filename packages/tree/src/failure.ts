import type { PartResult, Result, TreeErrorCode } from "./result.ts";

/** A refusal by the tree, before it becomes the result of a command. */
export interface Failure {
  readonly code: TreeErrorCode;
  readonly message: string;
  /** With code MOVED: the cluster that owns the path. Otherwise it may name the cause. */
  readonly hint?: string;
}

/** The result of a refused command. */
export type Refused = Extract<Result, { kind: "failed" }>;

const noParts: readonly PartResult[] = [];

/** Converts a refusal to a command result. */
export function failed(failure: Failure, parts: readonly PartResult[] = noParts): Refused {
  const { code, message, hint = "" } = failure;
  return { kind: "failed", code, message, hint, parts };
}
