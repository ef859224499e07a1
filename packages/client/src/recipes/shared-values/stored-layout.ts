/** Reads of counters, sets and maps that refuse a value whose layout is not its zone's. */
import { MeridianError, unlessMissing } from "@meridian/wire";
import {
  holdsValue,
  isPart,
  isUnset,
  joinPath,
  type Layout,
  misplacedValue,
  partsSampled,
  validatePath,
  type ValueType,
} from "@meridian/zones";
import { readable } from "../../operations/child-list.ts";
import type { Child, NodeValue } from "../../operations/result.ts";
import type { ReadOptions } from "../../options.ts";
import type { Pinned } from "../../routing/router.ts";
import type { RecipeContext } from "../recipe-context.ts";

/** A counter, a set or a map. */
export interface SharedValue {
  readonly type: ValueType;
  readonly path: string;
}

/**
 * The text of a value in a zone that keeps it in one znode, or "" if there is none.
 * @throws {MeridianError} UNSUPPORTED if the value is in the znode's children.
 */
export async function readWhole(
  context: RecipeContext,
  value: SharedValue,
  options: ReadOptions & Pinned,
): Promise<string> {
  const root = await context.client.get(value.path, options).catch(unlessMissing);
  await refuseSpread(context, value, root, options);
  return root?.text ?? "";
}

/**
 * The parts of a value in a zone that spreads it over children.
 * @throws {MeridianError} UNSUPPORTED if the value is in their parent.
 */
export async function readSpread(
  { client }: RecipeContext,
  value: SharedValue,
  options: ReadOptions & Pinned,
): Promise<readonly Child[]> {
  const { type, path } = value;
  const list = await client.children(path, { ...options, withData: true }).catch(unlessMissing);
  if (list === undefined) return [];
  if (list.stat.dataLength > 0) {
    const root = await client.get(path, options).catch(unlessMissing);
    if (holdsValue(type, root?.text ?? "")) throw misplaced(value, "whole");
  }
  return readable(path, list);
}

/**
 * The text of one child in a zone that spreads a value over children, if it exists.
 * @throws {MeridianError} UNSUPPORTED if the value is in their parent.
 */
export async function readPart(
  { client }: RecipeContext,
  value: SharedValue,
  child: string,
  options: ReadOptions,
): Promise<string | undefined> {
  const [root, part] = await Promise.all([
    client.get(value.path, options).catch(unlessMissing),
    // A name that is too long for a path has never been written.
    validatePath(child) === undefined ? client.get(child, options).catch(unlessMissing) : undefined,
  ]);
  if (holdsValue(value.type, root?.text ?? "")) throw misplaced(value, "whole");
  return part?.text;
}

/** Whether a node has only the excerpt that a read with `part` has asked for. */
export function isExcerpt({ data, stat }: NodeValue): boolean {
  return data.byteLength < stat.dataLength;
}

/**
 * Checks the root of a value in a zone that keeps it in one znode. Only a root that has children
 * and no value costs a read.
 * @throws {MeridianError} UNSUPPORTED if the value is in those children.
 */
export async function refuseSpread(
  { client, router }: RecipeContext,
  value: SharedValue,
  root: NodeValue | undefined,
  options: ReadOptions & Pinned,
): Promise<void> {
  if (root === undefined || root.stat.numChildren === 0 || isExcerpt(root)) return;
  if (!isUnset({ text: root.text, version: root.stat.version })) return;
  const sample = { ...options, withData: true, limit: partsSampled };
  const list = await client.children(value.path, sample).catch(unlessMissing);
  const hasPart = list?.children.some(({ name, data }) => {
    const child = { path: joinPath(value.path, name), text: new TextDecoder().decode(data) };
    return isPart(value.type, child, router.regions);
  });
  if (hasPart === true) throw misplaced(value, "spread");
}

/** The error for a value that has the layout `found`, in a zone of the other layout. */
export function misplaced({ type, path }: SharedValue, found: Layout): MeridianError {
  const { code, message } = misplacedValue(type, path, found);
  return new MeridianError(code, message);
}
