/** `meridian audit --verify` on a log that lacks records. */
import { expect, test } from "vitest";

import { below, EtcdClient } from "../../benchmarks/size/etcd-client.ts";
import { expectKnownIssue } from "../../known-issues/known-issue.ts";
import { StorePlatform } from "../stores/store-platform.ts";

const plan = { regions: { eu: { voters: 1 } }, processes: { eu: ["eu-1"] } };

test("`audit --verify` does not exit with 0 if records are missing", async () => {
  await using platform = await StorePlatform.start(plan);
  using client = new EtcdClient((await platform.create("app", "etcd"))("eu-1"));
  for (let first = 0; first < 6_000; first += 100) {
    const keys = Array.from({ length: 100 }, (_, at) => `/pods/${first + at}-`.padEnd(1_000, "x"));
    await client.put(keys.map((key) => ({ key: Buffer.from(key) })));
  }
  await platform.must("access", "grant", "anyone", "/", "--verbs", "all");
  await platform.must("audit", "--writes", "/stores/app");
  await client.call("KV/DeleteRange", below("/pods/"));
  // A read of the log waits for the disk, so the next record is kept, and counts the dropped ones.
  await platform.must("audit", "--limit", "1");
  await client.put([{ key: Buffer.from("/later") }]);

  const { code, stderr } = await platform.command("audit", "--verify");
  expect(stderr).toContain("of its actions unrecorded");
  expectKnownIssue("`audit --verify` exits with 0 although records are missing", code === 0, {
    right: false,
    wrong: true,
  });
});
