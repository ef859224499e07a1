import { systemClock } from "@meridian/serving";
import { expect, test } from "vitest";
import { TxnQueues } from "../../../src/etcd/kv/txn-queues.ts";

test("a client that sends wide transactions one after another rests between them", async () => {
  let nowMs = 0;
  const after = (ms: number, run: () => void) => systemClock.after(0, () => ((nowMs += ms), run()));
  const queues = new TxnQueues({ ...systemClock, nowMs: () => nowMs, after });
  const request = { compare: [], success: [], failure: [] };
  const attempt = () => Promise.resolve((nowMs += 300));
  const endsMs = [await queues.run(request, true, attempt)];
  endsMs.push(await queues.run(request, true, attempt));
  expect(endsMs).toEqual([300, 900]);
});
