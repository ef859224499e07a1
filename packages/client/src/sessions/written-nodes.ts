import type { IResponse, MeridianError } from "@meridian/wire";
import type { PendingRequest } from "../connection/pending-request.ts";
import type { PipelineOptions } from "../connection/pipeline-context.ts";
import { makesEphemeral } from "../operations/request.ts";
import type { ClusterSession } from "./session.ts";

/** Records the ephemeral nodes that a numbered write has deleted and created. */
export function noteWrittenNodes(
  session: ClusterSession | undefined,
  listeners: Pick<PipelineOptions, "onDeleted" | "onEphemerals">,
  pending: PendingRequest,
  response: IResponse,
  error: MeridianError | undefined,
): void {
  const { request, isSettled } = pending;
  // A caller that has given up may have created the node again, at another home.
  if (!error && !isSettled && !response.provisional) noteDeleted(listeners, pending);
  if (session === undefined || !makesEphemeral(request)) return;
  if (isSettled && !error && !hasCreated(response)) return;
  session.owned.add(request, response, error);
  if (pending.isForHold !== true) session.holds.created.add(request, response, error);
  const made = error ? undefined : session.done(pending);
  if (made !== undefined) listeners.onEphemerals?.(made);
}

function noteDeleted(
  listeners: Pick<PipelineOptions, "onDeleted">,
  { request }: PendingRequest,
): void {
  for (const part of request.multi?.operations ?? [request]) {
    if (part.delete !== undefined) listeners.onDeleted?.(part.delete.path);
  }
}

/** Whether a response is that of a create, and not that of the no-op which took its place. */
function hasCreated(response: IResponse): boolean {
  return (response.multi?.parts ?? [response]).some(({ node }) => Boolean(node?.path));
}
