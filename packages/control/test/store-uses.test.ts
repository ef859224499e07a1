import { DoorsResponse } from "@meridian/wire";
import { expect, test } from "vitest";
import { shownUses } from "../src/stores/store-uses.ts";

function nodeWith(node: string, watches: object, connections: object) {
  const uses = [
    { store: "a", resource: "watches", ...watches },
    { store: "a", resource: "connections", ...connections },
  ];
  return { node, doors: DoorsResponse.decode(DoorsResponse.encode({ uses })) };
}

test("a store shows every node that limits it, and else the busiest for each resource", () => {
  const shown = shownUses([
    nodeWith("eu-1", { share: 0.1, isAtLimit: true }, { share: 0.3 }),
    nodeWith("eu-2", { share: 0.9 }, { share: 0.5 }),
    nodeWith("eu-3", { share: 0.2, isAtLimit: true }, { share: 0.4 }),
    { node: "eu-4", doors: undefined },
  ]);
  const rows = shown.get("a")?.map(({ resource, node }) => `${resource} ${node}`);
  expect(rows).toEqual(["watches eu-3", "watches eu-1", "connections eu-2"]);
});
