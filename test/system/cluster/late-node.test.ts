import { expect, test } from "vitest";

import { meridian } from "../support/program.ts";
import { claimPorts } from "../support/scratch.ts";

test.each(["region", "group"])("%s add waits for the new node, and names it", async (kind) => {
  const address = `127.0.0.1:${await claimPorts("servers")}`;
  const flags = ["--address", address, "--endpoints", address, "--timeout", "3s"];
  const { code, stderr, elapsedMs } = await meridian([kind, "add", "new", ...flags]);
  expect(stderr).toContain(`${address} is not responding`);
  expect(code).toBe(3);
  expect(elapsedMs).toBeGreaterThan(3_000);
});
