import { MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import { mergedPage, type RegionLists } from "../src/region-pages.ts";

interface Entry {
  readonly id: string;
  readonly timeMs: number;
}

/** Each region has entries with these times, or fails. An entry's id is its time. */
function listsOf(
  times: Readonly<Record<string, readonly number[] | Error>>,
  bytes = 1,
): RegionLists<Entry> {
  return {
    regions: Object.keys(times),
    required: "a",
    bytesOf: () => bytes,
    ask(region, after, limit) {
      const own = times[region] ?? [];
      if (own instanceof Error) return Promise.reject(own);
      const rest = own.slice(own.indexOf(Number(after || NaN)) + 1);
      const entries = rest.slice(0, limit).map((timeMs) => ({ id: String(timeMs), timeMs }));
      return Promise.resolve({ entries, more: rest.length > limit, omitted: [] });
    },
  };
}

async function pagesOf(lists: RegionLists<Entry>, limit: number, after = ""): Promise<number[][]> {
  const { entries, next } = await mergedPage(lists, { limit, after });
  const rest = next === "" ? [] : await pagesOf(lists, limit, next);
  return [entries.map(({ timeMs }) => timeMs), ...rest];
}

test.each([1, 2, 3, 0])("pages of %i have each entry once, newest first", async (limit) => {
  const pages = await pagesOf(listsOf({ a: [9, 7, 4, 1], b: [9, 8, 7, 2], c: [] }), limit);
  expect(pages.flat()).toEqual([9, 8, 7, 4, 2, 1]);
  expect(pages).toHaveLength(Math.ceil(6 / (limit || 6)));
});

test("regions that disagree about the order lose no entry", async () => {
  const pages = await pagesOf(listsOf({ a: [1, 5, 3], b: [3, 2, 5] }), 2);
  expect(new Set(pages.flat())).toEqual(new Set([1, 2, 3, 5]));
});

test("large entries end a page early", async () => {
  expect(await pagesOf(listsOf({ a: [5, 3, 1], b: [4, 2] }, 1 << 20), 0)).toEqual([
    [5, 4, 3],
    [2, 1],
  ]);
});

test("a silent region is named, unless the call needs it", async () => {
  const silence = new MeridianError("REGION_UNAVAILABLE", "no answer");
  const first = { limit: 0, after: "" };
  expect(await mergedPage(listsOf({ a: [1], b: silence }), first)).toMatchObject({
    unanswered: ["b"],
    next: "",
  });
  await expect(mergedPage(listsOf({ a: silence, b: [1] }), first)).rejects.toBe(silence);
});

test("a region that refuses does not pass for a silent one", async () => {
  const refusal = new MeridianError("UNSUPPORTED", "unknown method");
  await expect(mergedPage(listsOf({ a: [1], b: refusal }), { limit: 0, after: "" })).rejects.toBe(
    refusal,
  );
});

test.each(["nonsense", "[]", "7", '[["z",""]]', '[["a",7]]'])(
  "the cursor %s is refused",
  async (text) => {
    const after = Buffer.from(text).toString("base64url");
    await expect(mergedPage(listsOf({ a: [1] }), { limit: 0, after })).rejects.toThrow(
      "BAD_ARGUMENTS",
    );
  },
);
