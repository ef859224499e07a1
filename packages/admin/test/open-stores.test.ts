import type { StoreHealth } from "@meridian/control/health";
import { expect, test } from "vitest";
import type { FleetStatus } from "../src/fleet-status.ts";
import { openStores } from "../src/health/store-findings.ts";

test("open stores and roots whose password guards only the doors are notices", () => {
  const node = { status: { stores: { unclosedRoots: ["/stores/old"] } } };
  const fleet = { nodes: [node, node, {}] } as unknown as FleetStatus;
  const stores = [{ name: "shop", isOpen: true }, { name: "vault" }] as StoreHealth[];
  expect(openStores(fleet, stores)).toMatchObject([
    { kind: "open", isNotice: true, subject: "shop" },
    { isNotice: true, subject: "/stores/old", text: expect.stringContaining("auth enable") },
  ]);
});
