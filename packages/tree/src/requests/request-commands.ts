import { zonesPath } from "@meridian/zones";
import type { Command, RequestId } from "../command.ts";
import { type Failure, failed } from "../failure.ts";
import type { Applied, TreeErrorCode } from "../result.ts";
import { type State, unchanged } from "../state.ts";
import { writtenPaths } from "../zones/withheld-writes.ts";

/**
 * Refusals that leave a request id unused. After MOVED or STALE, a write is repeated later,
 * and a caller without rights must not be able to fill the table.
 */
const unremembered: ReadonlySet<TreeErrorCode> = new Set(["MOVED", "STALE", "PERMISSION_DENIED"]);

/** The answer to a write with a request id that must not be applied; undefined if it is new. */
export function answerRequest(
  state: State,
  index: number,
  command: Command,
  request: RequestId,
): Applied | undefined {
  const known = state.requests.get(request.key);
  if (known?.fingerprint === request.fingerprint) {
    return { ...unchanged(known.index, known.result), isRepeat: true };
  }
  const refusal: Failure | undefined =
    known === undefined
      ? refuseNew(state, command, request)
      : { code: "BAD_ARGUMENTS", message: "the request id was used for another operation" };
  return refusal && unchanged(index, failed(refusal));
}

function refuseNew(state: State, command: Command, request: RequestId): Failure | undefined {
  if (request.isRecall) return { code: "UNKNOWN", message: "the result is no longer kept" };
  // The backend has already committed the write.
  if (command.decided !== undefined) return undefined;
  // The zone may have been at another home in between, which the member has not asked.
  if (request.zonesVersion !== (state.nodes.get(zonesPath)?.version ?? 0)) {
    return { code: "MOVED", message: "the zone table changed while the write was on its way" };
  }
  if (!state.requests.isFull(command.timeMs)) return undefined;
  const message = `${state.cluster} has no room to remember more request ids: try again later`;
  return { code: "OVERLOADED", message };
}

/**
 * Remembers the result of a write with a request id. A refusal is remembered too: otherwise a copy
 * of the write that is still on its way could succeed after its caller was told that it failed.
 */
export function rememberRequest(
  { requests }: State,
  { operation, timeMs }: Command,
  { key, fingerprint }: RequestId,
  { index, result }: Applied,
): void {
  requests.forget(timeMs);
  if (result.kind === "failed" && unremembered.has(result.code)) return;
  requests.set({ key, fingerprint, index, timeMs, path: writtenPaths(operation)[0] ?? "", result });
}
