import { expect, test } from "vitest";

import { Disposers } from "../src/node/disposers.ts";

test("disposers run last first, once each, and down to a checkpoint", async () => {
  const ran: string[] = [];
  const disposers = new Disposers();
  disposers.defer(() => void ran.push("storage"));
  const stop = disposers.checkpoint();
  const stopTier = disposers.defer(() => void ran.push("tier"));
  disposers.defer(() => void ran.push("listener"));
  disposers.defer(stopTier);
  await stop();
  expect(ran).toEqual(["tier", "listener"]);
  await disposers.dispose();
  await disposers.dispose();
  expect(ran).toEqual(["tier", "listener", "storage"]);
});

test("a disposer that fails leaks no other resource", async () => {
  const ran: string[] = [];
  const disposers = new Disposers();
  disposers.defer(() => void ran.push("storage"));
  disposers.defer(() => Promise.reject(new Error("the port does not close")));
  await expect(disposers.dispose()).rejects.toThrow("the port does not close");
  expect(ran).toEqual(["storage"]);
});
