import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  compareStamps,
  concurrentValues,
  conflictPolicies,
  mergeValues,
  type ReplicatedValue,
  utf8Text,
} from "../src/index.ts";
import { history, play, type Region } from "./support/history.ts";
import { playModelled } from "./support/model.ts";

const seed = 15;

function statesOf(regions: readonly Region[]): ReplicatedValue[] {
  return regions.flatMap(({ state }) => (state === undefined ? [] : [state]));
}

/** Normalizes a state, so that vectors compare by content regardless of insertion order. */
function plain(state: ReplicatedValue | undefined): object {
  return { ...state, seen: Object.fromEntries(state?.seen ?? []) };
}

describe.each(conflictPolicies)("under %s", (conflict) => {
  const rule = { conflict, priority: ["r2", "r0"] };

  test("merging is commutative, associative and idempotent", async () => {
    await fc.assert(
      fc.property(history, (one) => {
        const [a, b, c] = statesOf(play(rule, one));
        if (a === undefined || b === undefined) return;
        expect(plain(mergeValues(a, b))).toEqual(plain(mergeValues(b, a)));
        expect(mergeValues(a, a)).toBe(a);
        const both = mergeValues(a, b);
        expect(mergeValues(both, b)).toBe(both);
        if (c === undefined) return;
        const left = mergeValues(mergeValues(a, b), c);
        expect(plain(left)).toEqual(plain(mergeValues(a, mergeValues(b, c))));
      }),
      { seed, numRuns: 500 },
    );
  });

  test("regions that have heard of each other in any order hold the same", async () => {
    await fc.assert(
      fc.property(history, (one) => {
        const regions = play(rule, one);
        const states = regions.map(({ state }) => state);
        for (const [place, region] of regions.entries()) {
          const order = place % 2 === 0 ? one.order : one.order.toReversed();
          for (const from of order) region.hear(states[(from + place) % regions.length]);
        }
        const [first, ...others] = regions;
        for (const other of others) {
          expect(plain(other.state)).toEqual(plain(first?.state));
          expect(other.text).toBe(first?.text);
          expect(other.isThere).toBe(first?.isThere);
        }
      }),
      { seed, numRuns: 500 },
    );
  });
});

test.each(conflictPolicies)(
  "readers see what %s makes of all writes, by its definition",
  async (conflict) => {
    const rule = { conflict, priority: ["r2", "r0"] };
    await fc.assert(
      fc.property(history, (one) => {
        for (const region of playModelled(rule, one)) {
          const shown = region.isThere ? region.text : undefined;
          expect(shown).toBe(region.mustBeThere ? region.mustShow : undefined);
        }
      }),
      { seed, numRuns: 1_000 },
    );
  },
);

test("a counter is the sum of all that was added, whichever region was away", async () => {
  await fc.assert(
    fc.property(history, (one) => {
      const steps = one.steps.filter(({ kind }) => kind !== "delete");
      const regions = play({ conflict: "counter" }, { ...one, steps });
      const [first] = regions;
      for (const { state } of regions) first?.hear(state);
      const sum = steps.reduce((all, each) => all + (each.kind === "write" ? each.value : 0), 0);
      expect(Number(first?.text ?? 0)).toBe(sum);
    }),
    { seed, numRuns: 1_000 },
  );
});

test("a deletion of a counter takes away what it has seen, and nothing else", () => {
  const [a, b] = play({ conflict: "counter" }, { regions: 3, steps: [], order: [] }) as [
    Region,
    Region,
  ];
  a.write("5", 1);
  b.hear(a.state);
  a.write("7", 2);
  b.delete(3);
  a.hear(b.state);
  b.hear(a.state);
  expect([a.text, b.text, a.isThere]).toEqual(["2", "2", true]);
});

test("the policies choose among what was written at the same time, and only there", async () => {
  await fc.assert(
    fc.property(history, (one) => {
      const regions = play({ conflict: "siblings" }, one);
      const [first] = regions;
      for (const { state } of regions) first?.hear(state);
      const { state } = first ?? {};
      if (state === undefined) return;
      const siblings = concurrentValues({ conflict: "siblings" }, state);
      const sorted = siblings.toSorted(compareStamps);
      expect(concurrentValues({ conflict: "fww" }, state)[0]).toBe(sorted[0]);
      expect(concurrentValues({ conflict: "lww" }, state)[0]).toBe(sorted.at(-1));
      const preferred = siblings.find(({ region }) => region === "r2");
      const chosen = concurrentValues({ conflict: "region-priority", priority: ["r2"] }, state)[0];
      expect(preferred ?? chosen).toBe(chosen);
      // A write supersedes all that its region has seen, so each region has at most one sibling.
      expect(new Set(siblings.map(({ region }) => region)).size).toBe(siblings.length);
    }),
    { seed, numRuns: 500 },
  );
});

test("an element added while another region removes others stays", () => {
  const [a, b] = play({ conflict: "set" }, { regions: 3, steps: [], order: [] }) as [
    Region,
    Region,
  ];
  a.write('["milk","bread"]', 1);
  b.hear(a.state);
  a.write('["milk","bread","tea"]', 2);
  b.write('["bread"]', 3);
  a.hear(b.state);
  expect(a.text).toBe('["bread","tea"]');
});

test("fields of a map are kept apart, and the later value of one wins", () => {
  const [a, b] = play({ conflict: "map" }, { regions: 3, steps: [], order: [] }) as [
    Region,
    Region,
  ];
  a.write('{"milk":1,"__proto__":"x"}', 1);
  b.hear(a.state);
  a.write('{"milk":2,"__proto__":"x"}', 5);
  b.write('{"milk":3,"tea":{"b":1,"a":[]}}', 6);
  a.hear(b.state);
  expect(a.text).toBe('{"milk":3,"tea":{"a":[],"b":1}}');
  expect(utf8Text(new Uint8Array([0xff]))).toBe("");
});

test("a field that gets a value back which had lost counts as written then", () => {
  const [a, b, c] = play({ conflict: "map" }, { regions: 3, steps: [], order: [] }) as [
    Region,
    Region,
    Region,
  ];
  a.write('{"milk":1}', 1);
  b.write('{"milk":2}', 2);
  a.hear(b.state);
  c.write('{"milk":3}', 5);
  a.write('{"milk":1}', 10);
  a.hear(c.state);
  expect(a.text).toBe('{"milk":1}');
});

test("a state that arrives late or again changes nothing", async () => {
  await fc.assert(
    fc.property(history, fc.constantFrom(...conflictPolicies), (one, conflict) => {
      const regions = play({ conflict }, one);
      const earlier = play({ conflict }, { ...one, steps: one.steps.slice(0, -10) });
      const [first] = regions;
      for (const { state } of regions) first?.hear(state);
      const before = first?.state;
      for (const { state } of earlier) first?.hear(state);
      expect(first?.state).toBe(before);
    }),
    { seed, numRuns: 1_000 },
  );
});
