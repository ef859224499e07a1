import { TopologyResponse } from "@meridian/wire";
import { expect, test } from "vitest";

import { fleetHealth } from "../src/health/fleet-health.ts";
import { polledFleet } from "./polled-fleet.ts";

test("zones that the servers would refuse as new ones are listed, and impair nothing", () => {
  const fleet = polledFleet();
  const old = ["/patients/*", "/kept/{region}"].map((prefix) => {
    return { prefix, consistency: "regional", home: "a" };
  });
  const { zones } = TopologyResponse.decode(TopologyResponse.encode({ zones: old }));
  const { verdict, findings } = fleetHealth({
    ...fleet,
    zones: [...(fleet.zones ?? []), ...zones],
  });
  expect(verdict).toBe("good");
  expect(findings).toMatchObject(old.map(({ prefix }) => ({ kind: "open", subject: prefix })));
});
