import { CounterState, textOf, unreadable } from "@meridian/client/rules";
import { joinPath, layoutOf, type Zone } from "@meridian/tree";
import {
  errorCodeName,
  hasCode,
  type IAddRequest,
  type INode,
  MeridianError,
} from "@meridian/wire";
import { listChildren } from "./listing.ts";
import type { RecipeCall } from "./recipe-call.ts";

/** Adds to a counter, and returns its new value. */
export async function add(call: RecipeCall, { path, amount }: IAddRequest): Promise<number> {
  const { node } = (await call.execute({ addition: { path, amount } })).response;
  return valueIn(path, node);
}

/** Reads the counter at a path of a zone. */
export async function getCounter(call: RecipeCall, path: string, zone: Zone): Promise<number> {
  if (layoutOf(zone) === "spread") return await sumOfShares(call, path);
  try {
    return valueIn(path, (await call.execute({ get: { path } })).response.node);
  } catch (error) {
    if (hasCode(error, "NO_NODE")) return 0;
    throw error;
  }
}

async function sumOfShares(call: RecipeCall, path: string): Promise<number> {
  const { children } = await listChildren((it) => call.execute(it), { path, withData: true });
  const hidden = children.find(({ withheld }) => withheld);
  if (hidden !== undefined) throw unreadable(path, hidden.path, errorCodeName(hidden.withheld));
  const sum = children.reduce((total, it) => total + valueIn(joinPath(path, it.path), it), 0);
  if (Number.isSafeInteger(sum)) return sum;
  throw new MeridianError("TOO_LARGE", `the shares of ${path} exceed 2^53 - 1 together`);
}

function valueIn(path: string, node: INode | undefined): number {
  return CounterState.decode(path, node === undefined ? "" : textOf(path, node.data)).value;
}
