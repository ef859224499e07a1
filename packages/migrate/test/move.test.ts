import type { Meridian } from "@meridian/client";
import { OperatorError } from "@meridian/input";
import { expect, test, vi } from "vitest";

import { followSource, type Move } from "../src/move.ts";

test("a target that stays away is retried until the time limit, and then fails", async () => {
  const get = vi.fn<() => Promise<never>>(() =>
    Promise.reject(new OperatorError("DEADLINE", "hung")),
  );
  async function* events() {
    yield await Promise.resolve({ kind: "whole", nodes: [] });
  }
  const move = { address: "source", to: "/to", events } as unknown as Move;
  const listener = { onApplied: () => false, onKept() {}, onAway() {} };
  const { signal } = new AbortController();
  const following = followSource({ get } as unknown as Meridian, move, listener, signal, 1);
  await expect(following).rejects.toThrow("hung");
  expect(get).toHaveBeenCalledTimes(2);
});
