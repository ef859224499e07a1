import { expect, test } from "vitest";
import { FleetEvents, mergeEvents, type SeenEvent } from "../src/index.ts";

const event = (facts: Partial<SeenEvent>): SeenEvent => ({
  key: "k",
  kind: "partition",
  level: "bad",
  text: "cut off",
  cause: "",
  region: "",
  evidence: "",
  sequence: 1,
  fromMs: 100_000,
  toMs: 0,
  node: "a",
  ...facts,
});

test("what several nodes saw is one event, and lasts as long as one of them says", () => {
  const merged = mergeEvents([
    event({ toMs: 110_000 }),
    event({ node: "b", fromMs: 101_000, cause: "no answer" }),
    event({ node: "b", fromMs: 10_000, toMs: 11_000 }),
  ]);
  expect(merged).toHaveLength(2);
  expect(merged[1]).toMatchObject({ fromMs: 100_000, toMs: undefined, cause: "no answer" });
  expect(merged[1]?.seenBy).toEqual(["a", "b"]);
});

test("a step in a store's life happens once, when the first member sees it", () => {
  const step = { key: "store/shop/created/1", kind: "store" };
  const merged = mergeEvents([
    event({ ...step, fromMs: 900_000, toMs: 900_000, node: "late" }),
    event({ ...step, toMs: 100_000 }),
  ]);
  expect(merged).toMatchObject([{ fromMs: 100_000, toMs: 100_000 }]);
});

test("an election lasted as long as those saw who knew of it first", () => {
  const election = { key: "election/global/3/", kind: "failover", fromMs: 100_000 };
  const text = "b in eu became the leader of global after c, term 4";
  const [lost, merged] = mergeEvents([
    event({ ...election, text, toMs: 900_000, node: "cut-off" }),
    event({ ...election, text, fromMs: 100_200, toMs: 104_000 }),
    event({ key: "node/c/", kind: "node", text: "c is not responding", fromMs: 99_000, toMs: 0 }),
  ]);
  expect(lost?.kind).toBe("node");
  expect(merged).toMatchObject({ fromMs: 100_200, toMs: 104_000, cause: "c became unreachable" });
});

test.each([
  ["long after it", 100_200, 114_000, 0, ""],
  ["just after a handover", 100_200, 100_700, 0, ""],
  ["long after a silence", 102_000, 112_000, 0, ""],
  ["that had ended before", 102_000, 90_000, 95_000, ""],
  ["that the new leader finds after a silence", 102_000, 103_000, 0, "c became unreachable"],
])("the cause of an election, given a loss %s", (_, electedMs, fromMs, toMs, cause) => {
  const text = "b in eu became the leader of eu after c, term 4";
  const merged = mergeEvents([
    event({ key: "election/eu/3/", kind: "election", text, fromMs: 100_000, toMs: electedMs }),
    event({ key: "node/c/", kind: "node", text: "c is not responding", fromMs, toMs }),
  ]);
  expect(merged.find(({ kind }) => kind === "election")?.cause).toBe(cause);
});

test("nodes that a region loses at once are one event", () => {
  const lost = { kind: "node", region: "eu", text: "x is not responding to its leader" };
  const nodes = ["a", "b", "c"].map((name, at) =>
    event({ ...lost, key: `node/${name}/`, fromMs: 100_000 + at }),
  );
  const later = event({ ...lost, key: "node/d/", fromMs: 200_000 });
  expect(mergeEvents([...nodes, later]).map(({ text }) => text)).toEqual([
    "3 nodes in eu are not responding to their leader",
    "x is not responding to its leader",
  ]);
});

test("what a node told stays known when it is down", async () => {
  let isUp = true;
  const asked: number[] = [];
  const fleet = new FleetEvents({
    sinceMs: 0,
    openChannel: () => ({
      close: () => undefined,
      events({ after = 0 }) {
        if (!isUp) return Promise.reject(new Error("down"));
        asked.push(after);
        return Promise.resolve({ events: [event({})], last: 7, node: "a", cluster: "us" });
      },
    }),
  });
  const nodes = [{ node: "a", address: "new" }];
  expect(await fleet.look(nodes)).toMatchObject({ unreachable: [] });
  await fleet.look(nodes);
  expect(asked).toEqual([0, 7]);
  isUp = false;
  const { events, unreachable } = await fleet.look(nodes);
  expect(unreachable).toEqual(["a"]);
  expect(events).toHaveLength(1);
});
