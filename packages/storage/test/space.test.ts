import { stat } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { MemoryRecords } from "../src/memory/records.ts";
import { filesOf, temporaryDirectory, using } from "./directory.ts";
import { append, mark, records } from "./samples.ts";

test("compaction frees disk space", async () => {
  const directory = join(await temporaryDirectory(), "member");
  await using(
    directory,
    async (storage) => {
      for (let from = 1; from < 3000; from += 100) {
        await storage.write(append(from, from + 100, 1, 10_000));
      }
      await storage.saveSnapshot(mark(2950), records(["snapshot"]));
      await storage.compact(2950);
    },
    { create: true },
  );
  let bytes = 0;
  for (const path of await filesOf(directory)) bytes += (await stat(join(directory, path))).size;
  expect(bytes).toBeLessThan(6_000_000);
});

test("of the batches that the memory disk did not sync, a crash keeps the first ones", () => {
  const disk = new MemoryRecords();
  const [first, second] = [Buffer.from("first"), Buffer.from("second")];
  for (const key of [first, second]) disk.write([{ type: "put", key, value: key }]);
  const chances = [0.9, 0];
  disk.crash({ keepUnsynced: 0.5, random: () => chances.shift() ?? 0 });
  expect(disk.isEmpty()).toBe(true);
});
