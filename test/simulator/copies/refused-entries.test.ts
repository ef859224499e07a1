import { expect, test, vi } from "vitest";
import { b, staged } from "../zones/staged.ts";

test.for([1, 5])(
  "a mirror misses nothing if its log refuses entry %i of a backlog",
  async (nth) => {
    const { stage, client, done, run } = await staged();
    stage.cut(b, true);
    // The stream ends, so that the next one brings many transactions in a frame.
    await run(60_000);
    for (let count = 0; count < 300; count += 1)
      await done(client.create(`/z/${count}`, Buffer.alloc(1_000, count)));
    const { replica } = stage.group(b).leader!;
    const propose = replica.proposeBytes.bind(replica);
    let large = 0;
    vi.spyOn(replica, "proposeBytes").mockImplementation((bytes) =>
      bytes.byteLength > 1_000 && (large += 1) === nth ? undefined : propose(bytes),
    );
    stage.cut(b, false);
    await run(20_000);
    expect(large).toBeGreaterThan(nth);
    expect(replica.tree.stat("/z")?.numChildren).toBe(300);
  },
);

test("a region copies a transaction that is too large for its memory in parts", async () => {
  const { stage, client, done, run } = await staged();
  const { replica } = stage.group(b).leader!;
  vi.spyOn(replica.proposals, "commandBytes", "get").mockReturnValue(1024 * 1024);
  const { copyCount } = replica.tree;
  await done(client.create(`/z${"/a".repeat(600)}`, "", { parents: true }));
  await run(10_000);
  await done(client.create("/z/later"));
  await run(2_000);
  expect(replica.tree.copyCount).toBe(copyCount + 1);
  expect(replica.tree.stat(`/z${"/a".repeat(600)}`)).toBeDefined();
  expect(replica.tree.stat("/z/later")).toBeDefined();
});
