/** The SDKs of releases that know no groups, on a platform that has one. */
import { join } from "node:path";

import type { connect, ConnectOptions, Meridian } from "@meridian/client";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { earlierRelease, hasEarlierRelease, type Release } from "../support/earlier-release.ts";
import { Scratch } from "../support/scratch.ts";
import { deadlineMs, GroupedPlatform, zoneOf } from "./grouped-platform.ts";

const releases = ["8d1e7d4", "da7fc5aa", "52126d82"] as const;
const levels = ["strict", "regional", "eventual", "quorum"] as const;
const withVersion5 = [...releases, "f158a394"] as const;
const missing = withVersion5.find((release) => !hasEarlierRelease(release));
const refusal = /UNSUPPORTED.*group europe.*upgrade/;

let scratch: Scratch;
let platform: GroupedPlatform;
let current: Meridian;

beforeAll(async () => {
  // A build blocks this process, so it must precede all connections.
  if (missing === undefined) for (const release of withVersion5) earlierRelease(release);
  scratch = new Scratch("released-clients");
  platform = await GroupedPlatform.start(scratch, {
    // If the groups counted as regions, the two regions would be no quorum.
    groups: { global: ["a"], europe: ["b"], jobs: ["a"] },
    regions: ["a", "b"],
    zones: [
      zoneOf("europe"),
      { ...zoneOf("europe"), prefix: "/mirrored", replicate: "all" },
      { prefix: "/global", consistency: "strict" },
      { prefix: "/regional", consistency: "regional", home: "b" },
      { prefix: "/shared", consistency: "eventual" },
      { prefix: "/teams/{region}", consistency: "regional", home: "b" },
      { prefix: "/from-global", consistency: "strict" },
      { prefix: "/from-region", consistency: "regional", home: "a" },
    ],
  });
  current = await platform.client("a");
});

afterAll(async () => {
  for (const part of [platform, scratch]) await part[Symbol.asyncDispose]();
});

async function clientOf(
  release: Release,
  node: string,
  more: ConnectOptions = {},
): Promise<Meridian> {
  const entry = join(earlierRelease(release), "packages/client/dist/index.js");
  const earlier = (await import(entry)) as { connect: typeof connect };
  return await earlier.connect({ ...platform.optionsAt(node), ...more });
}

describe.for(releases)("the SDK of %s", (release) => {
  test.for(["a", "europe-primary"])(
    "uses all other zones as before, from %s",
    async (node, context) => {
      context.skip(missing !== undefined, `needs commit ${missing} in the repository's history`);
      await using old = await clientOf(release, node);
      for (const zone of ["/global", "/regional", "/shared"]) {
        const path = `${zone}/${release}-${node}`;
        await old.create(path, "1");
        const watch = old.watch(path);
        await watch.ready;
        await old.set(path, "2");
        expect((await watch[Symbol.asyncIterator]().next()).value).toMatchObject({ text: "2" });
        for (const consistency of levels.slice(zone === "/shared" ? 1 : 0)) {
          expect((await old.get(path, { consistency })).text, `${consistency} ${path}`).toBe("2");
        }
      }
    },
  );

  test.for(["/europe", "/mirrored"])("gets a clear refusal for %s", async (zone, context) => {
    context.skip(missing !== undefined, `needs commit ${missing} in the repository's history`);
    const path = `${zone}/${release}`;
    await current.create(path, "1");
    await using old = await clientOf(release, "a");
    const calls: Record<string, () => Promise<unknown>> = {
      create: () => old.create(`${path}/child`),
      set: () => old.set(path, "2"),
      delete: () => old.delete(path),
      multi: () => old.multi([{ kind: "delete", path }]),
      lock: () => old.lock(path).acquire({ deadlineMs }),
      watch: () => old.watch(path).ready,
      "recursive watch": () => old.watch(zone, { recursive: true }).ready,
    };
    for (const consistency of levels) {
      calls[`${consistency} get`] = () => old.get(path, { consistency });
      calls[`${consistency} exists`] = () => old.exists(path, { consistency });
      calls[`${consistency} children`] = () => old.children(zone, { consistency });
    }
    for (const [name, call] of Object.entries(calls)) {
      expect
        .soft(await call().then(() => "answered", String), `${name} in ${zone}`)
        .toMatch(refusal);
    }
    expect((await current.get(path)).text).toBe("1");
  });
});

test.for(withVersion5)("a watch of %s misses no child in a template", async (release, context) => {
  context.skip(missing !== undefined, `needs commit ${missing} in the repository's history`);
  await using old = await clientOf(release, "a");
  const strict = old.watch("/teams", { consistency: "strict" });
  await expect(strict.ready).rejects.toThrow(/UNSUPPORTED.*level regional, or upgrade/);
  const watch = old.watch("/teams");
  await watch.ready;
  await current.create(`/teams/${release}`);
  expect((await watch[Symbol.asyncIterator]().next()).value).toMatchObject({ kind: "children" });
});

test("a lock that moves to a group never has a second holder", async (context) => {
  context.skip(missing !== undefined, `needs commit ${missing} in the repository's history`);
  const zones = ["/from-global", "/from-region"];
  const locks = [];
  for (const release of releases) {
    for (const zone of zones) {
      const old = await clientOf(release, "a", { sessionTimeoutMs: 12_000 });
      context.onTestFinished(() => old.close());
      const path = `${zone}/${release}`;
      locks.push({ path, held: await old.lock(path).acquire() });
    }
  }
  for (const zone of zones) await current.zones.move(zone, "europe", { deadlineMs });
  const handovers = locks.map(async ({ path, held }) => {
    const next = await current.lock(path).acquire({ deadlineMs });
    expect([held.isHeld, held.lost.aborted], `the first holder of ${path}`).toEqual([false, true]);
    expect(next.fencingToken).toBeGreaterThan(held.fencingToken);
  });
  await Promise.all(handovers);
});
