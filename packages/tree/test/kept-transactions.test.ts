import { expect, test } from "vitest";
import type { HistoryEntry, Position, Transaction } from "../src/index.ts";
import { KeptTransactions } from "../src/history/kept-transactions.ts";
import { TransactionPage, pageBytes } from "../src/history/transaction-page.ts";
import { someChanges } from "./support/changes.ts";
import { MemoryArchive } from "./support/memory-archive.ts";
import { seeded } from "./support/random.ts";

function someTransaction(index: number, random: () => number): Transaction {
  const origin = random() < 0.5 ? "eu" : "us";
  return { index, origin, incarnation: 1, timeMs: index * 1_000, changes: someChanges(random) };
}

/** The transaction with text instead of data, because comparing many bytes one by one is slow. */
function textual({ changes, ...rest }: Transaction): unknown {
  const texts = changes.map(({ data, ...change }) => ({
    ...change,
    data: Buffer.from(data).toString("latin1"),
  }));
  return { ...rest, changes: texts };
}

function textualEntry({ index, transaction }: HistoryEntry): unknown {
  return { index, transaction: textual(transaction) };
}

test("encoded transactions are restored unchanged, also from an archive", () => {
  for (let seed = 1; seed <= 10; seed += 1) {
    const random = seeded(seed);
    const page = new TransactionPage();
    const all: Transaction[] = [];
    for (let index = 1; ; index += 1) {
      const one = someTransaction(index, random);
      if (!page.add(one, index + 7, index * 2, one.replaced)) break;
      all.push(one);
    }
    expect(all.length).toBeGreaterThan(30);
    expect(page.count).toBe(all.length);
    const entries = all.map((one) => ({ index: one.index + 7, transaction: textual(one) }));
    expect(page.entries(0).map(textualEntry), `seed ${seed}`).toEqual(entries);
    expect(page.entries(11).length).toBe(all.length - 11);
    expect(page.entries(11)[0]?.transaction).toEqual(all[11]);
    const archive = new MemoryArchive();
    const archived = archive.read(archive.add(...page.archived()));
    const restored = archived && TransactionPage.restored(archived);
    expect(restored?.entries(0).map(textualEntry), `seed ${seed}`).toEqual(entries);
    expect(restored?.summary()).toEqual(page.summary());
    for (const [place, one] of all.entries()) {
      expect(page.localIndex(place)).toBe(one.index + 7);
      const { origin, incarnation, index } = one;
      const head = { origin, incarnation, index, localIndex: index + 7, bytes: index * 2 };
      expect(page.head(place)).toEqual(head);
    }
  }
});

test("transactions that were read stay unchanged when their page is reused", () => {
  const random = seeded(1);
  const page = new TransactionPage();
  const first = { ...someTransaction(1, random), changes: [changeOf("a")] };
  page.add(first, 1, 1);
  const read = page.entries(0);
  page.clear();
  expect(page.count).toBe(0);
  page.add({ ...first, changes: [changeOf("b")] }, 1, 1);
  expect(read).toEqual([{ index: 1, transaction: first }]);
  expect(page.entries(0)[0]?.transaction.changes).toEqual([changeOf("b")]);
});

/** Reads all transactions starting at `place`, one part at a time. */
function allFrom(kept: KeptTransactions, place: number): readonly HistoryEntry[] {
  const all: HistoryEntry[] = [];
  for (let next = place; next < kept.end;) {
    const part = kept.read(next);
    if (part === undefined) throw new Error(`lost at ${next}`);
    all.push(...part.entries);
    next = part.next;
  }
  return all;
}

function changeOf(text: string): Transaction["changes"][number] {
  const [change] = someChanges(seeded(3));
  if (change === undefined) throw new Error("no change");
  return { ...change, data: new TextEncoder().encode(text) };
}

test("a transaction of any size is kept completely", () => {
  const kept = new KeptTransactions(100);
  const all: Transaction[] = [];
  for (const [at, bytes] of [10, pageBytes - 1, pageBytes * 3, 0, 5 * pageBytes, 7].entries()) {
    const change = { ...changeOf("x"), data: new Uint8Array(bytes).fill(at) };
    const one = { index: at, origin: "eu", incarnation: 1, timeMs: 0, changes: [change] };
    all.push(one);
    kept.add(one, at, bytes);
  }
  const read = allFrom(kept, 0).map(({ transaction }) => textual(transaction));
  expect(read).toEqual(all.map(textual));
  for (const { index } of all) expect(kept.drop()?.index).toBe(index);
  expect(kept.drop()).toBeUndefined();
});

test("a bounded list keeps the order, and reuses its pages", () => {
  for (let seed = 1; seed <= 10; seed += 1) {
    const random = seeded(seed);
    const transactionsMax = 1 + Math.floor(random() * 400);
    const kept = new KeptTransactions(transactionsMax);
    const all: Transaction[] = [];
    for (let index = 0; index < 2_000; index += 1) {
      const one = someTransaction(index, random);
      all.push(one);
      kept.add(one, index * 2, 1_000);
      while (kept.end - kept.first > transactionsMax) {
        expect(kept.drop()?.localIndex).toBe((kept.first - 1) * 2);
      }
      const place = kept.first + Math.floor(random() * (kept.end - kept.first));
      expect(kept.localIndex(place)).toBe(place * 2);
      if (index % 200 !== 0) continue;
      expect(kept.after(place * 2 - 1)).toBe(place);
      const read = allFrom(kept, place).map(({ transaction }) => textual(transaction));
      expect(read, `seed ${seed}`).toEqual(all.slice(place).map(textual));
      const bytes = all.slice(kept.first).reduce((sum, each) => {
        return sum + TransactionPage.roomOf(each);
      }, 0);
      expect(kept.heldBytes).toBeLessThanOrEqual(3 * pageBytes + bytes * 1.2);
    }
    kept.clear();
    expect(allFrom(kept, 0)).toEqual([]);
  }
});

test("a search passes over other paths in memory, and says how far each cluster got", () => {
  const [random, kept] = [seeded(1), new KeptTransactions(100_000)];
  const [change] = someChanges(random);
  const [last, hits] = [new Map<string, Position>(), [700, 2_990]];
  for (let place = 0; place < 3_000; place += 1) {
    const path = hits.includes(place) ? "/quiet/key" : "/flood";
    const changes = [{ ...change!, path, data: new Uint8Array(1_000) }];
    const transaction = { ...someTransaction(place + 1, random), changes };
    const { origin: cluster, index } = transaction;
    kept.add(transaction, index, 1_000);
    last.set(cluster, { cluster, incarnation: 1, index });
    // What a search has learned about the open page must not hide what is added to it.
    if (place % 50 === 0) kept.seek(0, "/other", new Map());
  }
  const ends = new Map<string, Position>();
  expect([kept.seek(0, "/other", ends), ends]).toEqual([3_000, last]);
  const found = kept.read(kept.seek(0, "/quiet", new Map()));
  expect(found?.entries[0]?.index).toBeGreaterThan(400);
  expect(found?.entries[0]?.index).toBeLessThanOrEqual(701);
  expect([kept.seek(1_000, "/quiet", ends), kept.seek(0, "/", ends)]).toEqual([2_990, 0]);
});

test.each(["memory", "the archive"])("a large delete from %s is not kept decoded", (where) => {
  const kept = new KeptTransactions(4, new MemoryArchive());
  const change = changeOf("");
  const add = (length: number): void => {
    const changes = Array.from({ length }, () => change);
    kept.add({ ...someTransaction(kept.end, seeded(1)), changes }, kept.end, 200 * length);
  };
  for (const length of [1, 8_000, 8_000]) add(length);
  if (where === "the archive") while (kept.archive() !== undefined);
  const read = (place: number) => kept.read(place)?.entries[0];
  const [small, first] = [read(0), read(1)];
  const isShared = read(1) === first;
  read(2);
  const second = read(1);
  add(1);
  const outlasts = { page: second === first, write: read(1) === second };
  expect([isShared, outlasts, read(0) === small]).toEqual([
    true,
    { page: false, write: false },
    true,
  ]);
});

test("long paths fill a page, although they take no room in its buffer", () => {
  const page = new TransactionPage();
  const changes = [{ ...changeOf(""), path: "/".padEnd(30_000, "x") }];
  while (page.add({ ...someTransaction(1, seeded(1)), changes }, 1, 30_256));
  expect(page.count).toBe(35);
});
