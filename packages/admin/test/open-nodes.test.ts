import { expect, test } from "vitest";

import { fleetHealth } from "../src/health/fleet-health.ts";
import { polledFleet } from "./polled-fleet.ts";

test("what is open at nodes is one notice for each kind, and impairs nothing", () => {
  const said = { a: { open: ["plain-text", "regional-door"] }, g: { open: ["plain-text"] } };
  const { verdict, findings } = fleetHealth(polledFleet({ said }));
  expect(verdict).toBe("good");
  expect(findings.map(({ kind, isNotice, text }) => [kind, isNotice, text])).toEqual([
    ["open", true, expect.stringContaining("to g1, g2, g3 and 3 more without TLS")],
    ["open", true, expect.stringContaining("configured doors of a1, a2, a3:")],
  ]);
});
