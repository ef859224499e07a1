import { expect, test } from "vitest";
import { mountedStore } from "../src/index.ts";
import { MemoryStore } from "./memory-store.ts";

test("nothing is written below a mount point while its file system is away", async () => {
  const files = Object.assign(new MemoryStore(), { location: "/mnt/backups/eu" });
  /** The device at /mnt. A new mount may have another number. */
  let mounted: number | undefined = 2;
  const deviceOf = (path: string) =>
    Promise.resolve(path === "/" ? 1 : (mounted ?? (path === "/mnt" ? 1 : undefined)));
  const store = mountedStore(files, deviceOf);
  await store.write("a", Buffer.alloc(1));
  mounted = undefined;
  await expect(store.write("b", Buffer.alloc(1))).rejects.toThrow("/mnt is not mounted");
  await expect(store.list()).rejects.toThrow("/mnt is not mounted");
  mounted = 3;
  await store.write("c", Buffer.alloc(1));
  expect(await store.list()).toEqual(["a", "c"]);
});
