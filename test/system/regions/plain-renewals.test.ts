/** A node forwards the renewals of one caller and the values of another over a narrow link. */
import { randomBytes } from "node:crypto";
import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { Scratch } from "../support/scratch.ts";
import { type Place, SlowPlatform } from "../surroundings/slow-platform.ts";
import { GenericClient } from "./generic-client.ts";
import { RecipeClient } from "./recipe-client.ts";

const places: readonly Place[] = [
  { node: "owner", region: "there", role: "global-voter", group: "primary" },
  { node: "near", region: "here", role: "regional-voter" },
];

test("a renewal passes the values that were sent before it", async () => {
  await using scratch = new Scratch("plain-renewals");
  await using platform = await SlowPlatform.start(scratch, places, 500_000);
  const address = platform.servers.get("near")?.address ?? "";
  using values = new GenericClient(address);
  using holder = new RecipeClient(address);
  const path = "/global/large";
  const create = { path, parents: true };
  await until("the owner takes a write", 60_000, () => values.call("Create", { create }));
  const { session } = await holder.call("OpenSession", { path, timeoutMs: 60_000 });
  await holder.call("KeepAlive", { session });
  await values.call("Set", { set: { path, data: randomBytes(500_000) }, anyVersion: true });

  const carried = (): number => platform.links.carriedBytes("owner", "near");
  // The mirror's copy of the value has the link first.
  await until("the mirror has the value", 60_000, () => carried() > 500_000 || undefined);
  const since = carried();
  const read = () => values.get(path, { consistency: "CONSISTENCY_STRICT" }, 60_000);
  const reads = Array.from({ length: 6 }, read);
  await until("the values flow", 60_000, () => carried() > since + 100_000 || undefined);
  await holder.call("KeepAlive", { session });
  const aheadBytes = carried() - since;
  await Promise.all(reads);
  expect(aheadBytes).toBeLessThan((carried() - since) / 2);
});
