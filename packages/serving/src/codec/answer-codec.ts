import type { Applied, PartOutcome, PartResult, Result } from "@meridian/tree";
import {
  type Consistency,
  type Encodable,
  errorCodeNumber,
  type IError,
  type IResponse,
  type MeridianErrorCode,
  MultiOutcome,
} from "@meridian/wire";
import { encodeStat } from "./change-codec.ts";

/** The result of one part of a multi. Its code may come from the tree or from an earlier check. */
type EncodedPart = Omit<PartResult, "code"> & { readonly code: MeridianErrorCode | "" };

const outcomes: Readonly<Record<PartOutcome, MultiOutcome>> = {
  done: MultiOutcome.DONE,
  undone: MultiOutcome.UNDONE,
  failed: MultiOutcome.FAILED,
  untried: MultiOutcome.UNTRIED,
};

/** Decodes the outcome of one part of a multi from a stored response. */
export function outcomeOf(number: number): PartOutcome {
  const names = Object.keys(outcomes) as PartOutcome[];
  return names.find((name) => outcomes[name] === number) ?? "done";
}

/** The response to an applied write. `appliedIndex` is the node's own applied index. */
export function appliedResponse(
  { result, index: first }: Applied,
  appliedIndex: number,
  consistency: Consistency,
  id: number,
): Encodable<IResponse> {
  const index = Math.max(first, appliedIndex);
  // Special-case the most common result, because an object spread is several times slower.
  if (result.kind === "node" && result.provisional === undefined && result.value === undefined) {
    return { id, index, consistency, node: { path: result.path, stat: encodeStat(result.stat) } };
  }
  return { ...encodeResult(result), id, index, consistency };
}

/** Encodes the part of a response that depends on the write's result. */
export function encodeResult(result: Result): Encodable<IResponse> {
  switch (result.kind) {
    case "node": {
      const sum = result.value !== undefined && { data: Buffer.from(String(result.value)) };
      return {
        node: { path: result.path, stat: encodeStat(result.stat), ...sum },
        ...(result.fence !== undefined && { fence: result.fence }),
        ...provisionalPart(result.provisional),
      };
    }
    case "done":
      return provisionalPart(result.provisional);
    case "multi":
      return {
        multi: { parts: result.parts.map(encodePart) },
        ...(result.fence !== undefined && { fence: result.fence }),
        ...provisionalPart(result.provisional),
      };
    case "failed": {
      const { code, message, hint, parts } = result;
      const error: Encodable<IError> = { code: errorCodeNumber(code), message, hint };
      return parts.length === 0 ? { error } : { error, multi: { parts: parts.map(encodePart) } };
    }
  }
}

function provisionalPart(receiptId: string | undefined): Encodable<IResponse> {
  return receiptId === undefined ? {} : { provisional: true, receiptId };
}

/** Encodes one part of a multi, for both sent and stored responses. */
export function encodePart(
  part: EncodedPart,
): Encodable<NonNullable<IResponse["multi"]>["parts"][number]> {
  return {
    node:
      part.stat === undefined
        ? { path: part.path }
        : { path: part.path, stat: encodeStat(part.stat) },
    code: part.code === "" ? 0 : errorCodeNumber(part.code),
    outcome: outcomes[part.outcome],
  };
}
