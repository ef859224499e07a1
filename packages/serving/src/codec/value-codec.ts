import {
  type KeyRange,
  type Operation,
  testTargets,
  type ValueOperation,
  type ValueTest,
} from "@meridian/tree";
import type {
  Encodable,
  ICompareValues,
  IKeyRange,
  IValueOperation,
  IWriteValues,
} from "@meridian/wire";

/** A range of the keys below a root. */
interface RootedRange {
  readonly root: string;
  readonly range: KeyRange;
}

const noData = new Uint8Array(0);

/** Encodes a key-value write for the log. */
export function encodeValues({
  operations,
  isForCaller = false,
  storeId,
  notedZone,
}: Extract<Operation, { kind: "values" }>): Encodable<IWriteValues> {
  return { operations: operations.map(encodeValueOperation), isForCaller, storeId, notedZone };
}

function encodeValueOperation(operation: ValueOperation): Encodable<IValueOperation> {
  switch (operation.kind) {
    case "put": {
      const { path, data, owner } = operation;
      return {
        put: {
          path,
          data: data ?? noData,
          keepData: data === undefined,
          owner: owner ?? 0,
          keepOwner: owner === undefined,
        },
      };
    }
    case "clear":
      return { clear: operation };
    case "clear-keys":
      return { clearKeys: encodeRange(operation) };
    case "compare":
      return { compare: { path: operation.path, ...encodeTest(operation.test) } };
    case "compare-keys":
      return { compare: { keys: encodeRange(operation), ...encodeTest(operation.test) } };
    case "branch":
      return { branch: operation };
    case "abort":
      return { abort: {} };
    case "clear-spans":
      return { clearSpans: operation };
    case "expect":
      return { expect: operation };
    case "expect-spans":
      return { expectSpans: { spans: operation.spans, ...operation.census } };
  }
}

/**
 * Decodes a key-value write from the log; undefined if this version does not recognize one of its
 * steps.
 */
export function valuesOf({
  operations: steps,
  isForCaller,
  storeId,
  notedZone,
}: IWriteValues): Operation | undefined {
  const operations: ValueOperation[] = [];
  for (const step of steps) {
    const operation = decodeValueOperation(step);
    if (operation === undefined) return undefined;
    operations.push(operation);
  }
  if (storeId || notedZone) return { kind: "values", operations, isForCaller, storeId, notedZone };
  return isForCaller ? { kind: "values", operations, isForCaller } : { kind: "values", operations };
}

function decodeValueOperation(step: IValueOperation): ValueOperation | undefined {
  const { put, clear, clearKeys, clearSpans, expect, expectSpans } = step;
  if (put !== undefined) {
    const { path, data, keepData, owner, keepOwner } = put;
    return {
      kind: "put",
      path,
      data: keepData ? undefined : data,
      owner: keepOwner ? undefined : owner,
    };
  }
  if (clear !== undefined) return { kind: "clear", ...clear };
  if (clearKeys !== undefined) return { kind: "clear-keys", ...decodeRange(clearKeys) };
  if (step.compare !== undefined) return decodeComparison(step.compare);
  if (step.branch !== undefined) return { kind: "branch", ...step.branch };
  if (step.abort !== undefined) return { kind: "abort" };
  if (clearSpans !== undefined) return { kind: "clear-spans", spans: clearSpans.spans };
  if (expect !== undefined) return { kind: "expect", ...expect };
  if (expectSpans === undefined) return undefined;
  const { spans, count, newest } = expectSpans;
  return { kind: "expect-spans", spans, census: { count, newest } };
}

function encodeRange({ root, range }: RootedRange): Encodable<IKeyRange> {
  return {
    root,
    from: Buffer.from(range.from, "latin1"),
    to: Buffer.from(range.to ?? "", "latin1"),
  };
}

function decodeRange({ root, ...keys }: IKeyRange): RootedRange {
  const [from = "", to] = [keys.from, keys.to].map((key) => Buffer.from(key).toString("latin1"));
  return { root, range: { from, to: to === "" ? undefined : to } };
}

function encodeTest({ target, orders, operand }: ValueTest): Encodable<ICompareValues> {
  const number = testTargets.indexOf(target);
  if (typeof operand !== "bigint") return { target: number, orders, operand };
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigInt64BE(operand);
  return { target: number, orders, operand: bytes };
}

function decodeComparison(compare: ICompareValues): ValueOperation | undefined {
  const { path, keys, orders, operand } = compare;
  const target = testTargets[compare.target];
  if (target === undefined || (target !== "data" && operand.byteLength !== 8)) return undefined;
  const test: ValueTest =
    target === "data"
      ? { target, orders, operand }
      : { target, orders, operand: Buffer.from(operand).readBigInt64BE() };
  if (keys === undefined) return { kind: "compare", path, test };
  return { kind: "compare-keys", ...decodeRange(keys), test };
}
