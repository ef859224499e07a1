import * as fc from "fast-check";
import { expect, test } from "vitest";
import { OpenRequests } from "../src/streams/open-requests.ts";

const seed = 20_261;

interface Numbered {
  readonly number: number;
}

const request = (number: number): Numbered => ({ number });

test("open requests are found by their numbers, whatever came and went before", async () => {
  // Numbers that differ by a power of two, including those above 32 bits, collide in a slot.
  const numbers = fc.nat(60).map((n) => (n % 3 === 0 ? n * 2 ** 31 : n));
  const steps = fc.array(fc.tuple(fc.constantFrom("set", "delete"), numbers), { maxLength: 200 });
  await fc.assert(
    fc.property(steps, (taken) => {
      const model = new Map<number, Numbered>();
      const open = new OpenRequests<Numbered>();
      for (const [step, number] of taken) {
        for (const requests of [model, open]) {
          if (step === "set") requests.set(number, request(number));
          else requests.delete(number);
        }
        expect(open.size).toBe(model.size);
      }
      for (let number = 0; number <= 60; number += 1) {
        expect(open.get(number)).toEqual(model.get(number));
      }
      expect(open.values()).toEqual([...model.values()].sort((a, b) => a.number - b.number));
    }),
    { seed, numRuns: 100 },
  );
});

test("open requests stay complete while their number grows and falls to none", () => {
  const open = new OpenRequests<Numbered>();
  for (const count of [10, 10_000, 3]) {
    for (let number = 0; number < count; number += 1) open.set(number, request(number));
    expect(open.values()).toHaveLength(count);
    for (let number = 0; number < count; number += 1) expect(open.delete(number)).toBe(true);
    expect(open.size).toBe(0);
    expect(open.get(1)).toBeUndefined();
  }
});
