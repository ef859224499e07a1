/** An open storage finds damage in its own files, and writes them anew from memory. */
import { cp, readdir, readFile, rename, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import type { Storage } from "../../src/index.ts";
import { Cipher, MemoryDisk, openMemoryStorage, StorageError } from "../../src/index.ts";
import { copyOf, filesOf, openAt, temporaryDirectory, using } from "../directory.ts";
import {
  append,
  codec,
  content,
  failure,
  identity,
  mark,
  records,
  refusal,
  seeded,
  voted,
} from "../samples.ts";

const options = { create: true, largeBytesMin: 1_000 };

const damages: Readonly<Record<string, (path: string) => Promise<void>>> = {
  async flipped(path) {
    const data = await readFile(path);
    // The middle of the watermark is a slot that no recent write has used.
    const at = data.length >> 1;
    data[at] = (data[at] as number) ^ 4;
    await writeFile(path, data, { flag: "r+" });
  },
  truncated: (path) => truncate(path, 5),
  deleted: (path) => rm(path),
};

const kinds = {
  snapshot: /^snapshot-/,
  "large entries": /^entries-/,
  "member file": /^member\.json$/,
  "member copy": /^member-copy\.json$/,
  acquaintances: /^acquaintances\.json$/,
  watermark: /^watermark$/,
  "level table": /\.ldb$/,
  "level journal": /\d\.log$/,
  "level manifest": /MANIFEST/,
  "level root": /CURRENT$/,
};

const cases = Object.entries(kinds).flatMap(([kind, pattern]) => {
  return Object.entries(damages).map(([how, damage]) => ({ kind, pattern, how, damage }));
});

test.each(cases)("$kind $how: found, and rewritten from memory", async ({ pattern, damage }) => {
  const directory = await filled();
  const expected = await using(
    directory,
    async (storage) => {
      await storage.write(append(21, 25));
      expect(await damageOf(storage)).toBeUndefined();
      const before = await content(storage);
      await damage(
        join(
          directory,
          (await filesOf(directory)).find((it) => pattern.test(it))!,
        ),
      );
      expect(await damageOf(storage)).toBeDefined();
      await storage.rewrite({ mark: mark(8), records: records(["eight"]) });
      expect(await damageOf(storage)).toBeUndefined();
      expect(await content(storage)).toEqual(before);
      await storage.write(append(25, 27));
      const after = await content(storage);
      expect(await using(await copyOf(directory), content)).toEqual(after);
      return after;
    },
    options,
  );
  expect((await readdir(directory)).filter((name) => name.startsWith("log"))).toEqual(["log"]);
  expect(await using(directory, content)).toEqual(expected);
});

test("a watermark that has lost its anchors is found before a power cut needs them", async () => {
  const directory = await filled();
  await using(directory, async (storage) => {
    await truncate(join(directory, "watermark"), 6_000);
    await storage.write(append(21, 25));
    expect(await damageOf(storage)).toBe("slot 2 of watermark does not match its checksum");
  });
});

test("a damaged page of the history is found and dropped", async () => {
  const directory = await filled();
  await using(directory, async (storage) => {
    storage.pages?.add([Buffer.alloc(100, 1)], "");
    const file = join(directory, "history", "pages-recent-1");
    await vi.waitFor(async () => expect(await readFile(file)).toHaveLength(116), 30_000);
    expect(await damageOf(storage)).toBeUndefined();
    await damages["flipped"]?.(file);
    expect(await damageOf(storage)).toBe("page 0 of the history is damaged");
    expect(storage.pages?.first).toBe(1);
  });
});

test("writes and rewrites during a verification are not taken for damage", async () => {
  await using(await filled(), async (storage) => {
    const writing = { isOver: false };
    const written = (async () => {
      for (let index = 21; index < 141; index += 4) {
        await storage.write(append(index, index + 4, 1, 60_000));
        const fresh = { mark: mark(index), records: records([`${index}`]) };
        if (index % 5 === 0) await storage.rewrite(fresh);
        else if (index % 3 === 0) await storage.saveSnapshot(fresh.mark, fresh.records);
        await storage.compact(index);
      }
    })().finally(() => (writing.isOver = true));
    const found = new Set<string | undefined>();
    while (!writing.isOver) found.add(await damageOf(storage));
    await written;
    expect([...found]).toEqual([undefined]);
  });
});

test("a crash amid the change of tables leaves the old one or the new one", async () => {
  const directory = await filled();
  const [before, older] = [await using(directory, content), await copyOf(directory)];
  await using(directory, async (storage) => {
    await storage.rewrite(undefined);
    await storage.rewrite(undefined);
    expect(await refusal(openAt(directory))).toBe("IN_USE");
    // The former table is renamed, but not deleted yet.
    const adopted = await copyOf(directory);
    await cp(join(older, "log"), join(adopted, "log.former"), { recursive: true });
    expect(await using(adopted, content)).toEqual(before);
    // The next table is written, but the former one is still in its place.
    await rename(join(await copyOf(directory), "log.2"), join(older, "log.1"));
    expect(await using(older, content)).toEqual(before);
    for (const each of [adopted, older]) {
      expect((await readdir(each)).filter((name) => name.startsWith("log"))).toEqual(["log"]);
    }
  });
});

test("a rewrite that lacks an entry changes nothing, until a snapshot covers it", async () => {
  const disk = new MemoryDisk();
  const place = { identity, codec, disk, cacheBytesMax: 0 };
  const storage = await openMemoryStorage({ ...place, create: true });
  await storage.write(append(1, 10));
  disk.flipBit(seeded(1), ["log"]);
  await storage.write(append(10, 15));
  expect(storage.log.intactEntries?.(1, 15, Infinity)).toBeUndefined();
  expect(storage.damage).toContain("log record at index 1");
  const refused = await failure(storage.rewrite({ mark: mark(5), records: records(["five"]) }));
  expect(refused).toMatchObject({ code: "CORRUPT", retryable: true });
  expect([storage.log.firstIndex(), storage.log.snapshot()]).toEqual([1, undefined]);
  await storage.rewrite({ mark: mark(9), records: records(["nine"]) });
  const after = await content(storage);
  expect(after).toMatchObject({ firstIndex: 10, records: ["nine"], entries: { length: 5 } });
  await storage.close();
  expect(await content(await openMemoryStorage(place))).toEqual(after);
});

test("a write that the table refuses as damaged goes into a new table", async () => {
  let refusals = 0;
  const disk = new MemoryDisk(({ kind }, complete) => {
    const isRefused = kind === "batch" && refusals-- > 0;
    complete(isRefused ? new StorageError("CORRUPT", "bad block") : undefined);
  });
  const storage = await openMemoryStorage({ identity, codec, disk, create: true });
  await storage.write(append(1, 10));
  refusals = 1;
  await storage.write(append(10, 15));
  expect(storage.damage).toBe("bad block");
  await storage.close();
  const reopened = await openMemoryStorage({ identity, codec, disk });
  expect((await content(reopened)).entries).toHaveLength(14);
});

test("after a rewrite, no file has the old key, and the values are still there", async () => {
  const [older, newer] = ["a1", "b2"].map((byte) => {
    return { id: byte.repeat(8), secret: Buffer.alloc(32, byte) };
  });
  const directory = await filled({ cipher: new Cipher([older!]) });
  const keep = async (storage: Storage): Promise<void> => {
    const value = storage.values.put(Buffer.from("a value"), { low: 0, high: 0 });
    const values = storage.values.list();
    values.placeOf(value);
    await storage.rewrite({ mark: mark(8), records: records(["eight"]), values });
  };
  await using(directory, keep, { ...options, cipher: new Cipher([older!]) });
  const holders = async (): Promise<readonly string[]> => {
    const found = new Set<string>();
    for (const name of await filesOf(directory)) {
      const data = await readFile(join(directory, name));
      if (data.includes(Buffer.from(older!.id, "hex"))) found.add(/^[a-z/]+/.exec(name)![0]);
    }
    return [...found];
  };
  const rotate = async (storage: Storage): ReturnType<typeof content> => {
    expect(await holders()).toEqual(["entries", "log/", "snapshot", "values"]);
    const values = storage.values.list();
    values.placeOf(storage.values.listed[0]!);
    await storage.rewrite({ mark: mark(8), records: records(["eight"]), values });
    expect(await holders()).toEqual([]);
    return await content(storage);
  };
  const after = await using(directory, rotate, {
    ...options,
    cipher: new Cipher([newer!, older!]),
  });
  const read = async (storage: Storage): Promise<void> => {
    expect(await content(storage)).toEqual(after);
    expect(storage.values.listed.map((it) => String(it.read()))).toEqual(["a value"]);
  };
  await using(directory, read, { cipher: new Cipher([newer!]) });
});

/** Creates a closed member that has a file of every kind. */
async function filled(more: { readonly cipher?: Cipher } = {}): Promise<string> {
  const directory = join(await temporaryDirectory(), "member");
  const fill = async (storage: Storage): Promise<void> => {
    await storage.write({ ...append(1, 19), ...voted(1, "n2") });
    await storage.write(append(19, 21, 1, 2_000));
    await storage.acquaint("n2", "b2");
    await storage.saveSnapshot(mark(8), records(["eight"]));
  };
  await using(directory, fill, { ...options, ...more });
  return directory;
}

/** Verifies all files, and returns the finding. */
async function damageOf(storage: Storage): Promise<string | undefined> {
  for await (const bytes of storage.verify()) expect(bytes).toBeGreaterThanOrEqual(0);
  return storage.damage;
}
