import { expect, test, vi } from "vitest";

import { PeerNames } from "../src/observability/peer-names.ts";

test("names that keep failing raise the alarm, while they belong to nodes", () => {
  const resolve = vi.fn<(host: string) => Promise<never>>(() => new Promise(() => undefined));
  const troubleWith = (host: string) => (host === "sound" ? "" : "DNS does not answer");
  const names = new PeerNames({ resolve, troubleWith }, "a");
  const look = () => names.look(["sound:1", "b:1", "b:2", "c:1"])?.text;
  expect([look(), look()]).toEqual([undefined, undefined]);
  expect(look()).toContain("a cannot resolve b (DNS does not answer) and 1 more");
  expect(resolve.mock.calls).toEqual([["b"], ["c"]]);
  expect(names.look(["sound:1"])).toBeUndefined();
  expect(look()).toBeUndefined();
});
