import type { Encodable, IRequest, IResponse } from "@meridian/wire";
import type { HiddenRecords } from "./hidden-records.ts";
import type { SystemNodes } from "./system-nodes.ts";

/** What makes the door's tree differ from the node's. */
export interface Differences {
  readonly hidden: HiddenRecords;
  readonly system: SystemNodes;
}

/** The node's response to a request, without the hidden records and with the system nodes. */
export function shownAnswer(
  differences: Differences,
  request: Encodable<IRequest>,
  answer: IResponse,
): IResponse {
  const { get, exists, children, getAccess, descendants, set, setAccess } = request;
  const path = (get ?? exists ?? children ?? getAccess ?? descendants ?? set ?? setAccess)?.path;
  if (path !== undefined) return shownAt(differences, path, answer, answer.records);
  const { reads, multi } = answer;
  if (reads !== undefined) {
    const pathAt = (at: number): string => request.multiRead?.parts?.[at]?.path ?? "";
    const parts = reads.parts.map((part, at) =>
      shownAt(differences, pathAt(at), part, answer.records),
    );
    return { ...answer, reads: { ...reads, parts } };
  }
  if (multi === undefined) return answer;
  const setAt = (at: number): string => request.multi?.operations?.[at]?.set?.path ?? "";
  const parts = multi.parts.map((part, at) =>
    shownAt(differences, setAt(at), part, answer.records),
  );
  return { ...answer, multi: { ...multi, parts } };
}

function shownAt<Result extends Partial<IResponse>>(
  { hidden, system }: Differences,
  path: string,
  result: Result,
  records: readonly string[],
): Result {
  return system.addTo(path, hidden.removeFrom(path, result, records));
}
