import { StoreUses } from "@meridian/control";
import { EventJournal } from "@meridian/metrics";
import { admissionLimits } from "@meridian/serving";
import { AdmissionController } from "@meridian/serving/harness";
import type { Caller, Resource, Services } from "@meridian/transport";
import type { StoreRecord } from "@meridian/tree";
import { expect, test } from "vitest";

import { limitedStoresOf, ProcessAlarm } from "../src/observability/process-alarm.ts";

/** The node eu-1 with the stores `a` and `b`, on a clock that `look` advances. */
function stage() {
  let nowMs = 0;
  const records = new Map<string, object>([
    ["/a", { name: "a", watchesMax: 1, connectionsMax: 1 }],
    ["/b", { name: "b" }],
  ]);
  const storeAt = (root: string) => records.get(root) as StoreRecord | undefined;
  const clock = { nowMs: () => nowMs, defer: () => {}, after: () => () => {} };
  const admission = new AdmissionController(clock, admissionLimits(undefined), storeAt);
  const uses = new StoreUses({
    admission,
    storeAt,
    writes: { dataUses: () => [] },
    storeMeters: { keep() {} },
  });
  const lines: object[] = [];
  const write = (fields: object, text: string): void => void lines.push({ ...fields, text });
  const log = { debug: write, info: write, warn: write, error: write };
  const place = { node: "eu-1", cluster: "eu", region: "eu" };
  const journal = new EventJournal({ ...place, file: undefined, wallMs: () => 1, onFailure() {} });
  const alarm = new ProcessAlarm("store", place, { log, journal });
  const { admin } = alarm.reportedBy({ admin: { status: () => ({}) } } as unknown as Services);
  const flowOf = (store: string | undefined, name = "web") =>
    admission.flow({ store, identities: [`etcd:${name}`], address: "" });
  return {
    records,
    uses,
    lines,
    flowOf,
    events: () => journal.open("store/"),
    /** Takes items until one is refused. */
    fill: (store: string | undefined, resource: Resource, size: number, name?: string) => {
      const holding = flowOf(store, name).hold(resource);
      while (holding.take(size));
      return holding;
    },
    look: async (afterMs: number, identities: readonly string[] = []) => {
      nowMs += afterMs;
      uses.forgetGone(["/door"]);
      alarm.set(...limitedStoresOf(uses, "eu-1"));
      const { alarms = [] } = (await admin?.status({ identities } as Caller)) ?? {};
      return alarms.map(({ text }) => text);
    },
  };
}

test("each store and resource at its limit has an alarm, which ends with its cause", async () => {
  const { fill, look, lines } = stage();
  const watches = fill("/a", "watches", 100);
  const capped =
    "eu-1 limits the watches of store a, whose largest caller is etcd:web: " +
    "look for a leak or a flood, or raise the cap with `meridian store set`";
  expect(await look(1_000)).toEqual([capped]);
  expect(await look(60_000)).toEqual([capped]);
  expect(lines).toMatchObject([{ store: "a", resource: "watches", caller: "etcd:web" }]);

  const requests = fill("/b", "requests", 2 ** 20);
  expect(await look(1_000)).toEqual([capped, expect.stringMatching(/requests of store b.*nodes$/)]);
  watches.release();
  await look(1_000);
  requests.release();
  expect([await look(4_000), lines.length]).toEqual([[], 4]);
});

test("the node records a limit as an event unless a store's own alarm does", async () => {
  const { fill, look, events } = stage();
  fill("/a", "watches", 100);
  const requests = fill("/door", "requests", 2 ** 20);
  expect(await look(1_000)).toHaveLength(2);
  expect(events()).toEqual(["store/eu-1/requests of /door/"]);
  requests.release();
  await look(5_000);
  expect(events()).toEqual([]);
});

test("a changed cap holds for the next item, and takes nothing back", async () => {
  const { fill, look, records } = stage();
  const watches = fill("/a", "watches", 100);
  records.set("/a", { name: "a" });
  expect(watches.take(500, 5)).toBe(true);
  expect(await look(4_000)).toEqual([]);
  records.set("/a", { name: "a", watchesMax: 3 });
  expect([watches.take(100), watches.size]).toEqual([false, 600]);
});

test("a caller's name is short, cannot act on a terminal, and is hidden from tenants", async () => {
  const { fill, look } = stage();
  fill(undefined, "requests", 2 ** 20, `\u001b[2J\n${"x".repeat(9_000)}`);
  expect(await look(0)).toEqual([
    expect.stringMatching(/the native port, .* etcd:\\x1b\[2J\\nx{90}…: look for/),
  ]);
  expect(await look(0, ["meridian://shop/any/client/ann"])).toEqual([
    expect.stringContaining("the native port: look for"),
  ]);
});

test("the counters of a deleted store go once it holds nothing", async () => {
  const { fill, flowOf, look, records, uses } = stage();
  const named = () => [uses.all().map(({ store }) => store), [...uses.busyMs().keys()]];
  for (const root of ["/b", "/door", undefined]) fill(root, "requests", 2 ** 20).release();
  const watches = fill("/a", "watches", 100);
  for (const root of ["/a", "/b", "/door", undefined]) flowOf(root).run(1, () => {});
  records.delete("/a");
  await look(10_000);
  expect(named()[0]).toContain("/a");
  watches.release();
  await look(10_000);
  const left = ["b", "/door", "(native)"];
  expect(named()).toEqual([left, left]);
});
