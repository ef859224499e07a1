import { expect, test } from "vitest";
import { Ledger } from "../../src/ledger/ledger.ts";
import type { Holding, Resource, StoreCaps } from "../../src/ledger/resources.ts";

function node(caps: StoreCaps = {}) {
  const [later, revoked, time] = [[] as (() => void)[], [] as string[], { ms: 0 }];
  const ledger = new Ledger({
    nowMs: () => time.ms,
    defer: (callback) => later.push(callback),
    storeAt: (name) => ({ name, ...(name === "a" && caps) }),
  });
  ledger.provide("memory", () => 800);
  const hold = (store: string, caller = "host", resource: Resource = "watches") =>
    ledger.hold(
      () => ({ store, caller }),
      resource,
      () => revoked.push(store),
    );
  const leak = (store: string, count = 8_000, callers = 1): Holding[] =>
    Array.from({ length: count }, (_, at) => hold(store, `h${at % callers}`)).filter((it) =>
      it.take(1),
    );
  const told = (): string[] => (later.splice(0).forEach((it) => it()), revoked);
  const named = () =>
    ledger.uses().flatMap((it) => (it.isAtLimit ? `${it.store} ${it.resource}` : []));
  return { ledger, time, hold, leak, told, named };
}

test("a store alone gets nearly the whole pool, and more callers leave a reserve too", () => {
  expect(node().leak("a")).toHaveLength(700);
  const { leak, ledger } = node();
  leak("a", 8_000, 1_000);
  expect(ledger.sizeOf("memory")).toBe(750);
});

test("a leak yields to a neighbour, but only once the reserve is used", () => {
  const { leak, told } = node();
  leak("a");
  expect([leak("b", 87).length, told()]).toEqual([87, []]);
  expect(leak("b", 150)).toHaveLength(150);
  expect(leak("a")).toEqual([]);
  expect(new Set(told())).toEqual(new Set(["a"]));
});

test("ten leaks neither refuse nor revoke a small store", () => {
  const { leak, told, ledger } = node();
  for (let at = 0; at < 10; at += 1) {
    leak(`leak ${at}`, 1_000);
    expect(leak("small", 3)).toHaveLength(3);
  }
  expect(told()).not.toContain("small");
  expect(ledger.sizeOf("memory")).toBeLessThan(800);
});

test("a buffer that does not fit ends the largest one, and a closed port is not told", () => {
  const { hold, told } = node();
  const [small, large, other] = [hold("a"), hold("a"), hold("b")];
  large.set(650);
  small.set(100);
  expect([small.size, large.size, large.take(1)]).toEqual([100, 0, false]);
  other.set(900);
  other.release();
  expect(told()).toEqual(["a"]);
});

test.each([{ percentMax: 10 }, { watchesMax: 80 }])("the cap %o holds for its store", (caps) => {
  const { leak, hold, named } = node(caps);
  expect([leak("a").length, leak("b", 300).length]).toEqual([80, 300]);
  expect(hold("a").refusal()).toContain("store a has reached its cap on watches");
  expect(named()).toEqual(["a watches"]);
});

test("a leak is named until it ends, and leaves nothing behind", () => {
  const { leak, hold, named, time, ledger } = node();
  const leaked = leak("a");
  expect(hold("a", "h0", "streams").take(1)).toBe(false);
  leak("b", 10).forEach((it) => it.give(1));
  time.ms += 60_000;
  expect(named()).toEqual(["a watches"]);
  for (const holding of leaked) holding.release();
  expect([named(), ledger.sizeOf("memory")]).toEqual([[], 0]);
});

test("under a cap, a leaking host yields to another host of its store", () => {
  const { hold, leak, told } = node({ watchesMax: 100 });
  expect(leak("a")).toHaveLength(100);
  const honest = Array.from({ length: 50 }, () => hold("a", "honest").take(1));
  expect([honest.filter(Boolean).length, told().length]).toEqual([33, 33]);
});

test.each([{}, { watchesMax: 100 }])("a leaking session yields to one on its host: %j", (caps) => {
  const { hold, told } = node(caps);
  const [leaking, honest] = [hold("a"), hold("a")];
  while (leaking.take(1));
  expect(told()).toEqual([]);
  expect([honest.take(1), leaking.size, told()]).toEqual([true, 0, ["a"]]);
});

test("many small sessions of a leak do not displace a smaller host's one large session", () => {
  const { hold, leak } = node();
  const honest = hold("a", "honest");
  for (let count = 0; count < 100; count += 1) honest.take(1);
  leak("a");
  expect(honest.size).toBe(100);
});

test("a store above a lowered cap shows, and so does a refused caller that holds nothing", () => {
  const caps = { watchesMax: 100 };
  const { ledger, hold, named } = node(caps);
  const first = hold("a");
  first.take(50, 50);
  caps.watchesMax = 10;
  expect(named()).toEqual(["a watches"]);
  first.release();
  hold("a", "late").take(50, 50);
  expect(ledger.uses()).toMatchObject([{ caller: "late", count: 0, isAtLimit: true }]);
});
