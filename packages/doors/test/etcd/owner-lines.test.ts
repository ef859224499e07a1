import { systemClock } from "@meridian/serving";
import { MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import { OwnerLines, type OwnerOptions } from "../../src/etcd/forwarding/owner-lines.ts";
import { SharedWatches } from "../../src/etcd/forwarding/resumed-watches.ts";
import { retryOf, systemRuntime } from "../../src/runtime.ts";

test.each([
  [true, "try again"],
  [false, "no leader"],
])("a home that takes no stream, and has a leader (%s), yields `%s`", async (isFit, text) => {
  let nowMs = 0;
  const others = {
    call: () => Promise.reject(new MeridianError("REGION_UNAVAILABLE", "not yet")),
    view: { retry: () => retryOf(systemRuntime) },
    membersOf: () => [{ isFit }],
  };
  const node = { place: { cluster: "global", tier: "global" }, others };
  const options = {
    node,
    group: () => "eu",
    clock: { ...systemClock, nowMs: () => (nowMs += 2_000) },
  };
  const lines = new OwnerLines(options as unknown as OwnerOptions, new SharedWatches());
  const { signal } = new AbortController();
  const errand = { isRepeatable: true, isStream: true, requiresLeader: true, signal };
  const served = lines.run({ ...errand, lane: "watches" }, () => Promise.resolve());
  await expect(served.finally(() => lines.close())).rejects.toThrow(text);
});
