import { coverPending, type PendingInquiry } from "@meridian/client/rules";
import { ownerOf, type ReadConsistency } from "@meridian/routing";
import { sleep } from "@meridian/serving";
import { mayHold } from "@meridian/tree";
import {
  Consistency,
  type Encodable,
  type IRequest,
  MeridianError,
  Request,
  Response,
} from "@meridian/wire";
import { cover, type Reply } from "./forwarder.ts";
import type { Pass } from "./pass.ts";

/**
 * Lets a read wait for the provisional writes in its causal token. Returns a region if only that
 * may serve the read. See `coverPending`.
 */
export function awaitPending(pass: Pass, level: ReadConsistency): Promise<string | undefined> {
  const { operation, policy, path, view, marks, seen, clock } = pass;
  const { directory, node } = view;
  const home = ownerOf(policy, directory);
  const isNear =
    (level === "regional" || level === "eventual") && mayHold(policy, directory.region);
  const inquiry: PendingInquiry = {
    servingRegion: isNear ? directory.region : undefined,
    isCutOff: node.isCutOff?.(home) === true,
    deadlineAtMs: operation.deadlineAtMs,
    nowMs: () => clock.nowMs(),
    async pause(ms) {
      await sleep(clock, ms);
      if (operation.isGone?.() ?? pass.signal().aborted)
        throw new MeridianError("DEADLINE", "the caller canceled the request");
    },
    async receipts(region, receipts, untilMs) {
      const { response } = await ask(region, { receipts }, untilMs, pass);
      return Response.decode(Response.encode(response)).receipts;
    },
    async cover(writes, untilMs) {
      const sync = { sync: { path }, consistency: Consistency.STRICT };
      cover(seen, await ask(home, sync, untilMs, pass));
      marks.noteCovered(writes);
    },
  };
  // A removed region's pending writes are lost with it.
  const pending = marks.pendingAt(home).filter(({ region }) => directory.has(region));
  return coverPending(pending, inquiry);
}

async function ask(
  cluster: string,
  asked: Encodable<IRequest>,
  deadlineAtMs: number,
  { operation, forwarder, signal }: Pass,
): Promise<Reply> {
  const request = Request.decode(Request.encode({ ...asked, region: operation.request.region }));
  const sending = { isRead: true, isRepeatable: true, signal };
  const reply = await forwarder.ask(cluster, { ...operation, request, deadlineAtMs }, sending);
  if (reply.response.error !== undefined) throw MeridianError.fromWire(reply.response.error);
  return reply;
}
