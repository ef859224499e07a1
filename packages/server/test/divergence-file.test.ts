import { mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { newKey, parseKeys } from "@meridian/backup";
import { Cipher } from "@meridian/storage";
import { expect, test } from "vitest";

import { sealDivergence, unsealLines, writeLines } from "../src/data/divergence-file.ts";

const [oldKey, nextKey] = [newKey(), newKey()];
/** Enough lines for several batches. */
const lines = Array.from({ length: 20_000 }, (_, at) => `{"index":${at},"data":"geheim-ü"}\n`);

function directory() {
  const made = mkdtempDisposableSync(join(tmpdir(), "meridian-divergence-"));
  const folder = join(made.path, "divergence");
  const plain = join(folder, "global-1.jsonl");
  return Object.assign(made, { folder, plain, sealed: `${plain}.sealed` });
}

const cipherOf = (keys: string) => new Cipher(parseKeys(keys));
const read = (path: string, keys: string) => text(unsealLines(path, parseKeys(keys)));

test("abandoned writes can be read only with the node's key", async () => {
  using data = directory();
  await writeLines(data.plain, lines, cipherOf(oldKey));
  expect(readdirSync(data.folder)).toEqual(["global-1.jsonl.sealed"]);
  const stored = readFileSync(data.sealed, "utf8");
  expect(stored + Buffer.from(stored, "base64").toString()).not.toContain("geheim");
  expect(await read(data.sealed, oldKey)).toBe(lines.join(""));
  await expect(read(data.sealed, nextKey)).rejects.toMatchObject({ code: "SEALED" });
});

test("a sealed file that lacks a line is refused", async () => {
  using data = directory();
  await writeLines(data.plain, lines, cipherOf(oldKey));
  const stored = readFileSync(data.sealed, "utf8").trim().split("\n");
  writeFileSync(data.sealed, stored.slice(0, -1).join("\n"));
  await expect(read(data.sealed, oldKey)).rejects.toThrow("cut off");
  writeFileSync(data.sealed, stored.slice(1).join("\n"));
  await expect(read(data.sealed, oldKey)).rejects.toMatchObject({ code: "CORRUPT" });
});

test("plain files are sealed once the node has a key, and follow a change of the key", async () => {
  using data = directory();
  await writeLines(data.plain, lines, undefined);
  writeFileSync(join(data.folder, "global-2.jsonl.part"), "geheim");
  expect(readFileSync(data.plain, "utf8")).toBe(lines.join(""));

  await sealDivergence(data.path, cipherOf(oldKey));
  expect(readdirSync(data.folder)).toEqual(["global-1.jsonl.sealed"]);
  await sealDivergence(data.path, cipherOf(nextKey + oldKey));
  expect(await read(data.sealed, nextKey)).toBe(lines.join(""));
});

test("a file whose key is gone stays as it is", async () => {
  using data = directory();
  await writeLines(data.plain, lines, cipherOf(oldKey));
  await sealDivergence(data.path, cipherOf(nextKey));
  expect(await read(data.sealed, oldKey)).toBe(lines.join(""));
});
