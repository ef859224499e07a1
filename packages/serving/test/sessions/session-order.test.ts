import { expect, onTestFinished, test, vi } from "vitest";
import { SessionOrder } from "../../src/sessions/session-order.ts";

test("a read waits for every write before it, and for none after it", () => {
  const order = new SessionOrder();
  const ran: string[] = [];
  const [first, second] = [order.begin(), order.begin()];
  order.afterWrites(() => ran.push("behind two"));
  const third = order.begin();
  order.afterWrites(() => ran.push("behind three"));
  order.end(second);
  expect(ran).toEqual([]);
  order.end(first);
  expect(ran).toEqual(["behind two"]);
  order.end(third);
  expect(ran).toEqual(["behind two", "behind three"]);
  order.afterWrites(() => ran.push("behind none"));
  expect(ran).toHaveLength(3);
});

test("forgotten reads do not run", () => {
  const order = new SessionOrder();
  let ran = 0;
  const [first, second] = [order.begin(), order.begin()];
  order.afterWrites(() => (ran += 1));
  order.end(first);
  expect(ran).toBe(0);
  order.clear();
  order.end(second);
  expect(ran).toBe(0);
});

test("a second answer to a write, or an answer to none, breaks an invariant", () => {
  // Stub the microtask, which would otherwise crash this process.
  vi.stubGlobal("queueMicrotask", () => {});
  onTestFinished(() => void vi.unstubAllGlobals());
  const order = new SessionOrder();
  const [first, , third] = [order.begin(), order.begin(), order.begin()];
  order.end(first);
  order.end(third);
  for (const ordinal of [first, third, third + 1]) {
    expect(() => order.end(ordinal)).toThrow("broken invariant");
  }
});
