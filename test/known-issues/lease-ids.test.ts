/** The lease that a key shows at the new home of a store. */
import { isDeepStrictEqual } from "node:util";
import { expect, test } from "vitest";
import { storeStage } from "../simulator/store-life/store-stage.ts";
import { a, b } from "../simulator/zones/staged.ts";
import { expectKnownIssue } from "./known-issue.ts";

const key = Buffer.from("/key");
const lease = 7;

test("just after a takeover, a key shows no lease that was never granted", async () => {
  const { stage, at, create, etcd, done, run, treeOf } = await storeStage();
  await create("s");
  const old = etcd("s", a);
  await done(old.leases.grant({ ID: lease, TTL: 600 } as never, old.call));
  await done(Promise.resolve(old.kv.put({ key, value: key, lease } as never, old.call)));
  await run(2_000);
  const showsOtherLease = async (home: string): Promise<boolean> => {
    const { kv, call } = etcd("s", home);
    const range = { key, range_end: Buffer.alloc(0) };
    const { kvs } = await done(Promise.resolve(kv.range(range, call)));
    return kvs.some((it) => !isDeepStrictEqual(it.lease, { low: lease, high: 0 }));
  };
  expect(await showsOtherLease(a)).toBe(false);
  stage.cut(a, true);
  await run(10_000);
  await done(at(b).zones.moveLost("/stores/s", b));
  expect(treeOf(b).stores.at("/stores/s")?.state).toBe("serving");
  expectKnownIssue(
    "Just after a takeover, a key shows a wrong lease id",
    await showsOtherLease(b),
    {
      right: false,
      wrong: true,
    },
  );
});
