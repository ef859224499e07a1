import { expect, test } from "vitest";

import { deferOnce, release } from "../src/node/disposal.ts";

test("a disposer that has run early does not run again", async () => {
  const ran: string[] = [];
  const disposers = new AsyncDisposableStack();
  const stopTier = deferOnce(disposers, () => void ran.push("tier"));
  disposers.defer(() => void ran.push("listener"));
  disposers.defer(stopTier);
  await release(disposers);
  expect(ran).toEqual(["tier", "listener"]);
});

test("disposers that fail leak no other resource, and the first failure is reported", async () => {
  const ran: string[] = [];
  const disposers = new AsyncDisposableStack();
  disposers.defer(() => void ran.push("storage"));
  disposers.defer(() => Promise.reject(new Error("the tier does not stop")));
  disposers.defer(() => Promise.reject(new Error("the port does not close")));
  await expect(release(disposers)).rejects.toThrow("the port does not close");
  expect(ran).toEqual(["storage"]);
});
