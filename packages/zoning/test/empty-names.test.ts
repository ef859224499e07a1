import { expect, test } from "vitest";

import { Groups } from "../src/groups.ts";
import { Regions } from "../src/regions.ts";
import { Zones } from "../src/zones.ts";

/** A client that cannot send, so only a refusal before the request has an error code. */
const context = { directory: { regions: [] } } as never;
const refusal = { code: "BAD_ARGUMENTS" };

test.each(["move", "planMove", "moveLost", "planLost"] as const)(
  "zones.%s chooses neither a zone nor a home for an empty name",
  async (method) => {
    await expect(new Zones(context)[method]("/a", "")).rejects.toMatchObject(refusal);
    await expect(new Zones(context)[method]("", "eu")).rejects.toMatchObject(refusal);
  },
);

test("an empty name removes no region and no group", async () => {
  await expect(new Regions(context).remove("")).rejects.toMatchObject(refusal);
  await expect(new Groups(context).remove(" ")).rejects.toMatchObject(refusal);
});
