import type { Meridian } from "@meridian/client";
import { parseSource } from "@meridian/connectors/address";
import { OperatorError } from "@meridian/input";
import { expect, test, vi } from "vitest";

import { TargetMovedError } from "../src/mirror.ts";
import { followSource, type Move } from "../src/move.ts";

const address = "etcd://old:2379";
const place = { address, source: parseSource(address), to: "/to" };

test.each([
  ["stays away is retried until the time limit", "REGION_UNAVAILABLE", 2],
  ["has been silent for the time limit is not retried", "DEADLINE", 1],
])("a target that %s", async (_, code, attempts) => {
  const get = vi.fn<() => Promise<never>>(() => Promise.reject(new OperatorError(code, "hung")));
  async function* events() {
    yield await Promise.resolve({ kind: "whole", nodes: [] });
  }
  const move = {
    ...place,
    answerMsMax: 900,
    events,
  } as unknown as Move;
  const listener = {
    onApplied: () => false,
    onOmissions() {},
    onKept() {},
    onStrays() {},
    onAway() {},
  };
  const { signal } = new AbortController();
  const following = followSource({ get } as unknown as Meridian, move, listener, signal);
  await expect(following).rejects.toThrow("hung");
  expect(get).toHaveBeenCalledTimes(attempts);
});

test("a race with another client is reported without a stack trace", async () => {
  const get = () => Promise.reject(new TargetMovedError("others write"));
  async function* events() {
    yield await Promise.resolve({ kind: "whole", nodes: [] });
  }
  const move = { ...place, events } as unknown as Move;
  const stop = new AbortController();
  const onAway = vi.fn<(reason: string) => void>(() => stop.abort());
  const listener = { onApplied: () => false, onOmissions() {}, onKept() {}, onStrays() {}, onAway };
  await followSource({ get } as unknown as Meridian, move, listener, stop.signal);
  expect(onAway.mock.calls).toEqual([["others write"]]);
});
