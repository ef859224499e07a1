import { Stat } from "@meridian/wire";
import { expect, test } from "vitest";

import { statText } from "../../src/data/format.ts";

const plain = Stat.decode(new Uint8Array());

test.each([
  ["an ordinary znode", plain],
  ["a znode of a store that has moved", { ...plain, former: { czxid: 1, mzxid: 2, pzxid: 3 } }],
])("each line about %s has a number or a time", (_, stat) => {
  const lines = statText(stat).trimEnd().split("\n");
  expect(lines.filter((line) => !/^\w+ +\d/.test(line))).toEqual([]);
  expect(lines.some((line) => /^formerMzxid +2$/.test(line))).toBe(stat.former !== undefined);
});
