/** Lists and change streams are right, or say what they lack. */
import type { Changes, ChildList, TransactionEvent } from "@meridian/client";
import { expect, test } from "vitest";
import { groupIn } from "../groups/plans.ts";
import { homeIn } from "./policy.ts";
import { a, b, c, staged } from "./staged.ts";

const groups = [groupIn("europe", [b])];
const inGroup = { consistency: "strict", home: "europe", replicate: "none" };
const resident = { ...homeIn(a), residency: [a] };
const withData = true;

function rootIn({ children }: ChildList): readonly unknown[] {
  const { data = [], stat, withheld } = children.find(({ name }) => name === "z") ?? {};
  return [Buffer.from(data).toString(), stat?.version, withheld];
}

async function snapshotOf(changes: Changes): Promise<readonly unknown[]> {
  const texts: unknown[] = [];
  for await (const event of changes) {
    if (event.kind === "snapshot-end") break;
    texts.push(...event.changes.map(({ text }) => text));
  }
  return texts;
}

test.each([inGroup, homeIn(a), resident, { consistency: "eventual" }])(
  "a list has the root of another zone as its caller wrote it: %j",
  async (zone) => {
    const { at, done, link } = await staged(zone, { groups });
    link(a, c, { delayMs: 300 });
    for (const consistency of ["strict", "regional", "eventual"] as const) {
      const { stat } = await done(at(c).set("/z", consistency));
      const list = await done(at(c).children("/", { consistency, withData }));
      expect(rootIn(list)).toEqual([consistency, stat.version, undefined]);
      const stats = await done(at(c).children("/", { consistency, withStats: true }));
      expect(rootIn(stats)).toEqual(["", stat.version, undefined]);
    }
  },
);

test("a list marks a root that is refused or out of reach", async () => {
  const { stage, at, done } = await staged({ ...resident, outside: "refused" });
  const list = async (region: string) => {
    return rootIn(await done(at(region).children("/", { withData, consistency: "strict" })));
  };
  await done(at(a).set("/z", "own"));
  expect(await list(a)).toEqual(["own", 1, undefined]);
  expect(await list(c)).toEqual(["", undefined, "RESIDENCY_DENIED"]);
  await stage.toggle(a, 0);
  expect(await list(a)).toEqual(["", undefined, "REGION_UNAVAILABLE"]);
});

test("a list is whole although its roots overflow a page", async () => {
  const { client, done } = await staged();
  const data = new Uint8Array(1_100_000);
  for (const region of [a, b, c]) await done(client.set(`/regions/${region}`, data));
  const { children } = await done(client.children("/regions", { withData }));
  expect(children.map((it) => it.data?.length)).toEqual(Array(3).fill(data.length));
});

test("a snapshot reflects the client's token, or is refused", async () => {
  const { at, done, link } = await staged();
  const snapshot = (prefix: string) => done(snapshotOf(at(c).changes({ prefix, from: "start" })));
  link(a, c, { delayMs: 800 });
  await done(at(c).set("/z", "late"));
  expect(await snapshot("/z")).toEqual(["late"]);
  link(a, c, { cut: true });
  await done(at(c).set("/z", "unheard"));
  await expect(snapshot("/z")).rejects.toMatchObject({ code: "STALE", hint: a });
  expect(await snapshot(`/regions/${c}`)).toEqual([""]);
  at(c).forget(a);
  expect(await snapshot("/z")).toEqual(["late"]);
});

test.each([inGroup, resident])("a change stream names a zone that it omits: %j", async (zone) => {
  const { at, done, run } = await staged(zone, { groups });
  const options = [{}, { from: "start" }, { prefix: "/regions" }, { ownOnly: true }];
  const streams = options.map((it) => at(c).changes(it));
  const omitted = streams.map((it) => it.ready.then(() => it.omitted));
  expect(await done(Promise.all(omitted))).toEqual([["/z"], ["/z"], [], []]);
  await done(at(a).zones.put("/y", { consistency: "regional", home: a, residency: [a] }));
  await run(2_000);
  expect(streams[0]?.omitted).toEqual(["/y", "/z"]);
});

/** Its ancestors make the creation of this node too large for a frame between regions. */
const deep = `/regions/${a}${`/${"n".repeat(99)}`.repeat(250)}`;

test("a change stream marks a new copy during which its prefix came and went", async () => {
  const { client, at, done, link, run } = await staged();
  const [changes, events] = [at(c).changes({ prefix: "/z/job" }), [] as TransactionEvent[]];
  await done(changes.ready);
  const reading = (async () => {
    for await (const event of changes) {
      if (event.kind === "transaction" && events.push(event) && !event.isCopy) return;
    }
  })();
  link(a, c, { cut: true });
  await done(client.create(deep, "", { parents: true }));
  await done(client.create("/z/job"));
  await done(client.delete("/z/job"));
  link(a, c, { cut: false });
  await run(10_000);
  await done(client.create("/z/job"));
  await done(reading);
  expect(events.map((it) => `${it.isCopy} ${it.changes.length}`)).toEqual(["true 0", "false 1"]);
});

test("a watch marks the creations that a new copy reorders", async () => {
  const { client, at, done, link } = await staged();
  const watch = at(c).watch("/z", { recursive: true });
  await done(watch.ready);
  link(a, c, { cut: true });
  await done(client.create(deep, "", { parents: true }));
  for (const name of ["2", "1"]) await done(client.create(`/z/${name}`));
  link(a, c, { cut: false });
  for (const path of ["/z", "/z/1", "/z/2"]) {
    expect((await done(watch.next())).value).toMatchObject({ path, maybeSeen: true });
  }
});

test("a change stream marks the differences of a new copy", async () => {
  const { client, at, done, link, run } = await staged();
  const [changes, events] = [at(c).changes({ prefix: "/z" }), [] as TransactionEvent[]];
  await done(changes.ready);
  const reading = (async () => {
    for await (const event of changes) {
      if (event.kind === "transaction" && events.push(event) === 2) return;
    }
  })();
  await done(client.set("/z", "alone"));
  await run(1_000);
  link(a, c, { cut: true });
  await done(client.create(deep, "", { parents: true }));
  for (const name of ["1", "2"]) await done(client.create(`/z/${name}`));
  link(a, c, { cut: false });
  await done(reading);
  expect(events.map(({ isCopy }) => isCopy)).toEqual([false, true]);
});
