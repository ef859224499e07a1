import { expect, test } from "vitest";
import type { SeenStore } from "../src/events/store-watch.ts";
import { EventJournal, StoreAlarmWatch, StoreWatch } from "../src/index.ts";

const shop = { id: "1", name: "shop", protocol: "etcd", port: 23_790, home: "eu" };
const created = "store shop was created in eu: etcd on port 23790";

function openJournal(): EventJournal {
  let nowMs = 1;
  return new EventJournal({
    node: "a",
    cluster: "global",
    file: undefined,
    wallMs: () => (nowMs += 1),
    onFailure: (error) => expect.fail(error.message),
  });
}

/** Shows a watch a table for each change of the store, and returns its events. */
function eventsOf(...changes: readonly (Partial<SeenStore> | undefined)[]): readonly string[] {
  const journal = openJournal();
  const watch = new StoreWatch(journal);
  let store: SeenStore = { ...shop, state: "serving" };
  for (const change of changes) {
    store = { ...store, ...change };
    watch.look(change === undefined ? [] : [store]);
  }
  const { events = [] } = journal.list({ sinceMs: 0, after: 0, limit: 0 });
  return events.map(({ text = "", cause }) => (cause ? `${text} (${cause})` : text));
}

test("each step of a store's life is one event", () => {
  expect(
    eventsOf(
      undefined,
      { state: "creating" },
      { state: "serving" },
      { port: 23_791 },
      { state: "restoring" },
      { state: "serving", restored: { id: "r" } },
      { home: "us", moved: { from: "eu", since: 7 } },
      { home: "eu", moved: { from: "us", since: 7 } },
      {},
      { state: "removed" },
      { state: "deleting" },
      { state: "deleted" },
      {},
    ),
  ).toEqual([
    created,
    "store shop was restored",
    "store shop moved from eu to us",
    "store shop moved from us to eu",
    "store shop was removed, and its data is kept",
    "store shop was deleted",
  ]);
});

test("a member that starts tells nothing of the past", () => {
  expect(eventsOf({ restored: { id: "r" } }, {})).toEqual([]);
});

test("the record that reserves a store's former port is not a deletion", () => {
  expect(eventsOf({}, { id: "port 23790", state: "deleted" })).toEqual([]);
});

test("a restore that is given up has no event", () => {
  expect(eventsOf({}, { state: "restoring" }, { state: "serving" })).toEqual([]);
});

test("a store on earlier data does not repeat that data's restore and move", () => {
  const past = { restored: { id: "r" }, moved: { from: "us", since: 7 } };
  const events = eventsOf({ ...past, state: "removed" }, { id: "2", state: "serving" }, {});
  expect(events).toEqual([created]);
});

test.for([{ state: "deleted", port: 0 }, { state: "removed" }])(
  "a creation that ends as $state has an event with its cause",
  (end) => {
    expect(eventsOf({ state: "creating" }, { ...end, fault: "the port is in use" })).toEqual([
      "store shop could not be created (the port is in use)",
    ]);
  },
);

const full = { kind: "full", level: "bad", cause: "it is full", remedy: "delete data" } as const;
const filling = { ...full, kind: "nearly-full", level: "warning" } as const;

test("an alarm is one event, which lasts as long as the alarm", () => {
  const journal = openJournal();
  const watch = new StoreAlarmWatch(journal);
  for (const alarm of [filling, filling, full]) watch.look([{ name: "shop", alarms: [alarm] }]);
  expect(journal.counts.get("alarm")).toBe(2);
  expect(journal.open("")).toEqual(["store/shop/alarm/full/bad/"]);
  watch.look([]);
  expect(journal.open("")).toEqual([]);
});

test("alarms of all stores leave room in the journal, and the bad ones come first", () => {
  const journal = openJournal();
  const watch = new StoreAlarmWatch(journal);
  const stores = Array.from({ length: 499 }, (_, at) => ({ name: `s${at}`, alarms: [filling] }));
  const all = [...stores, { name: "shop", alarms: [full] }];
  for (const order of [all, all.toReversed()]) watch.look(order);
  expect(journal.counts.get("alarm")).toBe(50);
  expect(journal.open("store/shop/")).toHaveLength(1);
});
