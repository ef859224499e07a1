import { type Meridian, MeridianError } from "@meridian/client";
import { zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";

import { refuseProtectedTarget } from "../src/target-guards.ts";

const zones = [
  { prefix: "/", consistency: "strict" },
  { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
  { prefix: "/stores/s", consistency: "strict" },
];

/** A caller whose rules leave it only the zone table. */
const tenant = {
  get: (path: string) =>
    path === zonesPath
      ? Promise.resolve({ text: JSON.stringify(zones) })
      : Promise.reject(new MeridianError("PERMISSION_DENIED", path)),
} as unknown as Meridian;

test("a caller that may not list the stores overwrites nothing that may be in one", async () => {
  for (const reach of [{ znodes: ["/stores/s/key"] }, { subtrees: ["/stores"] }])
    await expect(refuseProtectedTarget(tenant, reach)).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
      message: expect.stringContaining("/meridian/stores"),
    });
  await refuseProtectedTarget(tenant, { znodes: ["/app/key"], subtrees: ["/regions/eu/app"] });
});
