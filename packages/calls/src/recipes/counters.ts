import {
  CounterState,
  holdsValue,
  isPart,
  isUnset,
  misplaced,
  partsSampled,
  textOf,
  unreadable,
} from "@meridian/client/rules";
import { joinPath, layoutOf, type Tree } from "@meridian/tree";
import {
  errorCodeName,
  type IAddRequest,
  type INode,
  MeridianError,
  unlessMissing,
} from "@meridian/wire";
import { listChildren } from "./listing.ts";
import type { RecipeCall } from "./recipe-call.ts";

/** Adds to a counter, and returns its new value. */
export async function add(call: RecipeCall, { path, amount }: IAddRequest): Promise<number> {
  const { node } = (await call.execute({ addition: { path, amount } })).response;
  return valueIn(path, node);
}

/**
 * Reads the counter at a path.
 * @throws {MeridianError} UNSUPPORTED if it is not stored in the layout of its zone.
 */
export async function getCounter(call: RecipeCall, path: string, tree: Tree): Promise<number> {
  if (layoutOf(tree.ownership(path).zone) === "spread") return await sumOfShares(call, path);
  const root = await find(call, path);
  const { numChildren = 0, version = 0 } = root?.stat ?? {};
  if (numChildren > 0 && isUnset({ text: textIn(path, root), version })) {
    const sample = { children: { path, withData: true, limit: partsSampled } };
    const list = await call.execute(sample).catch(unlessMissing);
    const hasShare = list?.response.children?.children.some(({ path: name, data }) => {
      const child = { path: joinPath(path, name), text: Buffer.from(data).toString() };
      return isPart("counter", child, tree.regions);
    });
    if (hasShare === true) throw misplaced({ type: "counter", path }, "spread");
  }
  return valueIn(path, root);
}

async function sumOfShares(call: RecipeCall, path: string): Promise<number> {
  const { children, first } = await listChildren((it) => call.execute(it), {
    path,
    withData: true,
  });
  const hasData = (first?.response.children?.stat?.dataLength ?? 0) > 0;
  if (hasData && holdsValue("counter", textIn(path, await find(call, path))))
    throw misplaced({ type: "counter", path }, "whole");
  const hidden = children.find(({ withheld }) => withheld);
  if (hidden !== undefined) throw unreadable(path, hidden.path, errorCodeName(hidden.withheld));
  const sum = children.reduce((total, it) => total + valueIn(joinPath(path, it.path), it), 0);
  if (Number.isSafeInteger(sum)) return sum;
  throw new MeridianError("TOO_LARGE", `the shares of ${path} exceed 2^53 - 1 together`);
}

async function find(call: RecipeCall, path: string): Promise<INode | undefined> {
  return (await call.execute({ get: { path } }).catch(unlessMissing))?.response.node;
}

function valueIn(path: string, node: INode | undefined): number {
  return CounterState.decode(path, textIn(path, node)).value;
}

function textIn(path: string, node: INode | undefined): string {
  return node === undefined ? "" : textOf(path, node.data);
}
