import { existsSync, readdirSync, statSync } from "node:fs";
import { mkdir, open, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { MemoryPages } from "../src/memory/pages.ts";
import { PageFiles, type PageFilesOptions } from "../src/pages/page-files.ts";
import type { PageSpace } from "../src/pages/pages.ts";
import { temporaryDirectory } from "./directory.ts";

const opened: PageFiles[] = [];
const pageBytes = 1_000;

afterEach(async () => {
  for (const pages of opened.splice(0)) await pages.close();
});

async function pageFiles(options: Partial<PageFilesOptions> = {}): Promise<{
  readonly pages: PageFiles;
  readonly directory: string;
  readonly losses: unknown[];
}> {
  const directory = join(await temporaryDirectory(), "history");
  const losses: unknown[] = [];
  const onLost = (error: unknown): void => void losses.push(error);
  const defaults = { directory, bytesMax: 1e6, freeBytesMin: 0, onLost };
  const pages = new PageFiles({ ...defaults, ...options });
  opened.push(pages);
  pages.begin();
  return { pages, directory, losses };
}

/** Adds the pages `[from, to)`, each with different content. */
function add(pages: PageSpace, from: number, to: number): void {
  for (let number = from; number < to; number += 1) {
    const parts = [Buffer.alloc(pageBytes - 1, number % 251), Buffer.of(number % 7)];
    expect(pages.add(parts, `Seite ${number} – ü`)).toBe(number);
  }
}

function expectPage(pages: PageSpace, number: number): void {
  const page = pages.read(number);
  expect(page?.text).toBe(`Seite ${number} – ü`);
  const wanted = Buffer.concat([Buffer.alloc(pageBytes - 1, number % 251), Buffer.of(number % 7)]);
  expect(Buffer.compare(page?.bytes ?? Buffer.of(), wanted)).toBe(0);
  expect((page?.bytes.byteOffset ?? 1) % 8).toBe(0);
}

function bytesIn(directory: string): number {
  if (!existsSync(directory)) return 0;
  return readdirSync(directory).reduce((sum, name) => {
    return sum + (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0);
  }, 0);
}

/** Resolves when all added pages are in the files. */
async function written(directory: string, bytes: number): Promise<void> {
  await vi.waitFor(() => expect(bytesIn(directory)).toBeGreaterThanOrEqual(bytes), 30_000);
}

test("pages are read back intact, whether they are written yet or not", async () => {
  const { pages, directory, losses } = await pageFiles();
  const memory = new MemoryPages(1e6);
  for (const each of [pages, memory]) {
    add(each, 0, 100);
    for (const number of [0, 1, 50, 99]) expectPage(each, number);
  }
  await written(directory, 100 * pageBytes);
  for (let number = 0; number < 100; number += 1) expectPage(pages, number);
  expect(pages.read(100)).toBeUndefined();
  expect([pages.first, memory.first, losses]).toEqual([0, 0, []]);
});

test("the oldest pages are deleted when the limit is exceeded", async () => {
  const bytesMax = 50_000;
  const { pages, directory, losses } = await pageFiles({ bytesMax });
  const memory = new MemoryPages(bytesMax);
  for (let from = 0; from < 400; from += 20) {
    add(pages, from, from + 20);
    add(memory, from, from + 20);
    await vi.waitFor(() => expect(pages.first).toBeGreaterThanOrEqual(from - 50), 30_000);
    expect(bytesIn(directory)).toBeLessThanOrEqual(bytesMax);
  }
  for (const each of [pages, memory]) {
    await vi.waitFor(() => expect(each.first).toBeGreaterThan(345), 30_000);
    expect(each.first).toBeLessThan(360);
    expect(each.read(each.first - 1)).toBeUndefined();
    for (let number = each.first; number < 400; number += 1) expectPage(each, number);
  }
  // Deleting the oldest pages is normal, and not reported as a loss.
  expect(losses).toEqual([]);
});

test("a damaged page is lost with all before it, and reported once", async () => {
  const { pages, directory, losses } = await pageFiles();
  add(pages, 0, 20);
  await written(directory, 20 * pageBytes);
  const file = await open(join(directory, "pages-recent-1"), "r+");
  await file.write(Buffer.of(255), 0, 1, Math.floor(9.5 * pageBytes));
  await file.close();
  expectPage(pages, 3);
  const lost = Array.from({ length: 20 }, (_, number) => number).find((number) => {
    return pages.read(number) === undefined;
  });
  expect(lost).toBeGreaterThan(7);
  expect(lost).toBeLessThan(10);
  expect(pages.first).toBe((lost ?? 0) + 1);
  expect(pages.read(3)).toBeUndefined();
  for (let number = pages.first; number < 20; number += 1) expectPage(pages, number);
  expect(losses).toHaveLength(1);
});

test("a disk without space keeps no pages, reports it once and blocks no caller", async () => {
  const { pages, losses } = await pageFiles({ freeBytesMin: Number.MAX_SAFE_INTEGER });
  for (let from = 0; from < 60; from += 20) {
    add(pages, from, from + 20);
    await vi.waitFor(() => expect(pages.first).toBe(from + 20), 30_000);
  }
  expect(losses).toHaveLength(1);
  // A folder that cannot be created has the same effect.
  const file = join(await temporaryDirectory(), "file");
  await writeFile(file, "");
  const blocked = await pageFiles({ directory: join(file, "history") });
  add(blocked.pages, 0, 3);
  await vi.waitFor(() => expect(blocked.pages.first).toBe(3), 30_000);
  expect(blocked.losses).toHaveLength(1);
});

test("pages that wait for a slow disk are bounded, and the newest are kept", async () => {
  const { pages, directory, losses } = await pageFiles({ bytesMax: 1e9 });
  const large = Buffer.alloc(1024 * 1024);
  // All pages are added in one turn, so none can be written in between.
  for (let number = 0; number < 20; number += 1) pages.add([large], "");
  expect(pages.first).toBe(20);
  expect(losses).toHaveLength(1);
  let next = 0;
  await vi.waitFor(() => {
    next = pages.add([large], "");
    expect(pages.read(next)?.text).toBe("");
  }, 30_000);
  // The pages after the gap are consecutive.
  for (let number = next + 1; number < next + 4; number += 1) pages.add([large], String(number));
  const { first } = pages;
  await vi.waitFor(() => {
    expect(pages.read(next + 3)?.text).toBe(String(next + 3));
    expect(bytesIn(directory)).toBeGreaterThan(4 * large.length);
  }, 30_000);
  expect([pages.read(next + 1)?.text, pages.first]).toEqual([String(next + 1), first]);
});

test("pages of an earlier process are deleted, and closing leaves none", async () => {
  const directory = join(await temporaryDirectory(), "history");
  await mkdir(directory);
  await writeFile(join(directory, "pages-recent-1"), "of another life");
  const { pages } = await pageFiles({ directory });
  expect(pages.read(0)).toBeUndefined();
  add(pages, 0, 3);
  await written(directory, 3 * pageBytes);
  expect(readdirSync(directory)).toEqual(["pages-recent-1"]);
  pages.dropBefore(3);
  expect(pages.first).toBe(3);
  await vi.waitFor(() => expect(readdirSync(directory)).toEqual([]), 30_000);
  add(pages, 3, 6);
  expectPage(pages, 4);
  await pages.close();
  expect(existsSync(directory)).toBe(false);
});

test("a page that is larger than all that may wait is stored", async () => {
  const { pages, losses } = await pageFiles({ bytesMax: 1e9 });
  add(pages, 0, 3);
  pages.add([Buffer.alloc(20_000_000)], "large");
  add(pages, 4, 6);
  expect([pages.first, pages.read(3)?.text, losses]).toEqual([0, "large", []]);
});
