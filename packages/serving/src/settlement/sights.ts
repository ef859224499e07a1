import { parentOf, validatePath } from "@meridian/tree";
import {
  Consistency,
  type Encodable,
  errorCodeNumber,
  type IRequest,
  type IResponse,
  SessionStep,
} from "@meridian/wire";
import type { WatchReport } from "../watches/watch-report.ts";
import type { Settlement } from "./settlement.ts";
import { depths, sessionEnds, type Sight } from "./unsettled-writes.ts";

const expired = errorCodeNumber("SESSION_EXPIRED");
const moved = errorCodeNumber("MOVED");

/** Applies `Settlement.wait` to a response, and counts it if a mirror was asked for it. */
export function waitForResponse(
  settlement: Settlement,
  request: IRequest,
  response: Encodable<IResponse>,
): Promise<unknown> | undefined {
  const mayReveal = settlement.isPending && response.error?.code !== moved;
  const wait = mayReveal
    ? settlement.wait([...sightsOfRead(request, response), ...sightsOfWrite(request, response)])
    : undefined;
  if (!request.acceptsMirror) return wait;
  if (response.consistency !== Consistency.STRICT) settlement.reads.forwarded += 1;
  else settlement.reads[wait === undefined ? "local" : "waited"] += 1;
  return wait;
}

/** Applies `Settlement.wait` to the events of a watch. */
export function waitForReport(
  settlement: Settlement,
  { content: { events = [] } }: WatchReport,
): Promise<unknown> | undefined {
  return settlement.wait(at(depths.stat, events));
}

function sightsOfRead(request: IRequest, { paths }: Encodable<IResponse>): Sight[] {
  const { get, exists, getAccess, children, descendants, ephemerals } = request;
  const showsChildren = children && (children.withStats || children.withData || children.queue);
  return [
    ...at(depths.stat, [get, exists, getAccess, ...(request.multiRead?.parts ?? [])]),
    ...at(showsChildren ? depths.list : depths.stat, [children]),
    // A watch promises all changes that a read after its opening does not show.
    ...at(depths.subtree, [descendants, request.watch]),
    ...(paths?.paths ?? []).map((path): Sight => [path, depths.node]),
    ...(ephemerals ? [sessionEnds] : []),
  ];
}

function sightsOfWrite(request: IRequest, { node, multi, error }: Encodable<IResponse>): Sight[] {
  const writes = [request, ...(request.multi?.operations ?? [])].flatMap((it) => {
    return [it.create, it.set, it.delete, "check" in it ? it.check : (it.setAccess ?? it.addition)];
  });
  // The outcome of a write also depends on the node's parent.
  const parents = at(depths.node, writes).filter(([path]) => path !== "/");
  const isEnd = error?.code === expired || request.sessionCall?.step === SessionStep.CLOSE;
  return [
    ...at(depths.stat, [...writes, node, ...(multi?.parts ?? []).map((it) => it.node)]),
    ...parents.map(([path]): Sight => [parentOf(path), depths.node]),
    ...(isEnd ? [sessionEnds] : []),
  ];
}

function at(
  depth: number,
  subjects: readonly ({ readonly path?: string | undefined } | undefined)[],
): Sight[] {
  const paths = subjects.flatMap((subject) => subject?.path ?? []);
  return paths.filter((path) => validatePath(path) === undefined).map((path) => [path, depth]);
}
