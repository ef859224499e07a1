import { termOfNewEra } from "@meridian/wire";
import { expect, test } from "vitest";
import { firstEpochOf, termOfEpoch } from "../src/forwarding/forward-inbox.ts";

test.each([1, 2 ** 31, termOfNewEra(1, 1.9e12), termOfNewEra(1, 4e12)])(
  "the epochs of term %d are safe integers, and name their term",
  (term) => {
    const [first, next] = [firstEpochOf(term), firstEpochOf(term + 1)];
    expect(Number.isSafeInteger(next)).toBe(true);
    const terms = [first, next - 1, next].map((epoch) => termOfEpoch(epoch, term));
    expect(terms).toEqual([term, term, term + 1]);
  },
);
