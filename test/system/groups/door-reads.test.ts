import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { Scratch } from "../support/scratch.ts";
import { deadlineMs, GroupedPlatform, type Plan } from "./grouped-platform.ts";

const plan: Plan = {
  groups: { global: ["a"], first: ["a"] },
  regions: ["a"],
  zones: [{ prefix: "/kv", consistency: "regional", home: "a" }],
  doors: { a: { etcd: "/kv" } },
};

test("reads at the etcd door follow keys that move on to further homes", async () => {
  await using scratch = new Scratch("door-reads");
  await using platform = await GroupedPlatform.start(scratch, plan);
  const client = await platform.client("a");
  // Unlike etcd's own client, this caller repeats no read.
  const call = async (method: string, fields: object = {}): Promise<string> => {
    const body = JSON.stringify({ key: btoa("/key"), ...fields });
    const url = `http://${platform.address("a", "etcd")}/v3/kv/${method}`;
    const answer = await fetch(url, { method: "POST", body });
    if (!answer.ok) throw new Error(await answer.text());
    const { kvs = [] } = (await answer.json()) as { kvs?: { value: string }[] };
    return kvs.map(({ value }) => atob(value)).join();
  };
  await until("the door writes", 30_000, () =>
    call("put", { value: btoa("value") }).then(() => true),
  );
  const answers = new Set<string>();
  const stop = new AbortController();
  const readers = Array.from({ length: 4 }, async () => {
    while (!stop.signal.aborted) answers.add(await call("range").catch(String));
  });
  try {
    for (let count = 0; count < 6; count += 1) {
      await client.zones.move("/kv", count % 2 === 0 ? "first" : "global", { deadlineMs });
    }
  } finally {
    stop.abort();
    await Promise.all(readers);
  }
  expect([...answers]).toEqual(["value"]);
});
