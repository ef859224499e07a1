/** A hundred stores on three nodes, one of them under a flood that takes all cores. */
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { openChannel } from "@meridian/transport";
import type { IStore } from "@meridian/wire";
import { expect, test } from "vitest";

import { base64, Gateway } from "./gateway.ts";
import { StorePlatform } from "./store-platform.ts";

const MiB = 2 ** 20;

test("of 100 stores, one is flooded and filled, and the others get no error", async () => {
  await using platform = await StorePlatform.start({
    regions: { eu: { voters: 3 } },
    limits: { treeBytes: 64 * MiB, historyBytes: 16 * MiB },
    processes: { first: ["eu-1"], others: ["eu-2", "eu-3"] },
  });
  const residentMiB = (): number => {
    const status = readFileSync(`/proc/${platform.pidOf("first")}/status`, "utf8");
    return Number(/VmRSS:\s*(\d+)/.exec(status)?.[1]) / 1_024;
  };
  const [channel, before, doors] = [
    openChannel(platform.endpoints[0] ?? ""),
    residentMiB(),
    [] as Gateway[],
  ];
  const sinceMs = performance.now();
  for (let at = 0; at < 100; at += 1) {
    const store = { name: `team-${at}`, protocol: "etcd" };
    const made = (await channel.admin("createStore", { store }, { deadlineMs: 60_000 })) as IStore;
    doors.push(new Gateway(made.endpoints[at % 3] ?? ""));
  }
  channel.close();
  const [flooded, ...others] = doors as [Gateway, ...Gateway[]];
  const eachMs = (performance.now() - sinceMs) / 100;
  const firsts = await Promise.all(others.map((door) => door.put("/own/key", "first")));
  console.log(
    `each store: ${eachMs.toFixed(0)} ms, ${((residentMiB() - before) / 100).toFixed(2)} MiB`,
  );

  const state = { refusal: undefined as string | undefined };
  const flood = Array.from({ length: 64 }, async (_, writer) => {
    for (let count = 0; !state.refusal?.includes("space"); count += 1) {
      // Most writes replace a value, so the history overflows before the store is full.
      const key = base64(`/fill/${writer}/${Math.floor(count / 3)}`);
      const { message } = await flooded.call("kv/put", {
        key,
        value: base64(randomBytes(32 * 1024)),
      });
      state.refusal = message ?? state.refusal;
    }
  });
  // A lease counts towards its store's size, so only the first rounds and the last one grant any.
  const useAll = (isGranting: boolean) =>
    Promise.all(
      others.map(async (door) => {
        await door.put("/own/key", "later", isGranting ? { lease: await door.grant(60) } : {});
        expect(await door.list("/own/")).toHaveLength(1);
      }),
    );
  const neighbours = (async () => {
    for (let round = 0; !state.refusal?.includes("space"); round += 1) await useAll(round < 5);
  })();
  await Promise.all([neighbours, ...flood]);
  await useAll(true);
  expect(await flooded.must("maintenance/alarm")).toMatchObject({ alarms: [{ alarm: "NOSPACE" }] });
  for (const [at, door] of others.entries()) {
    expect(await door.list("/own/", { revision: firsts[at] })).toMatchObject([
      { value: base64("first") },
    ]);
    expect(await door.must("maintenance/alarm")).not.toHaveProperty("alarms");
    // It has the store's own old revisions, but none of the flood's.
    expect(Number((await door.must("maintenance/status"))["dbSize"])).toBeLessThan(MiB);
  }
}, 400_000);
