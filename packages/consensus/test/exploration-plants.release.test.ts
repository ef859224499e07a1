/**
 * Checks that the exploration finds planted bugs, so that a clean run on the real code is
 * meaningful.
 */
import { expect, test } from "vitest";
import { Explorer } from "./exploration/explorer.ts";
import { openSource } from "./exploration/opened-source.ts";
import { plants } from "./exploration/plants.ts";
import { everything, scopes } from "./exploration/scopes.ts";
import { seeded } from "./support/random.ts";

test.each(plants)("the exploration notices when $name", async (plant) => {
  const scope = scopes.find(({ name }) => name === plant.scope)!;
  const finding = new Explorer(await openSource(plant), scope).explore(500_000);
  expect(finding.counterexample?.length).toBeGreaterThan(1);
});

test("long random runs notice messages that leave before they are durable", async () => {
  const plant = plants.find(({ name }) => name.startsWith("an append is acknowledged"))!;
  const explorer = new Explorer(await openSource(plant), everything);
  expect(explorer.wander(100, seeded(1)).counterexample?.at(-1)).toMatch(/no quorum has/u);
});

test("a counterexample is a readable run that ends with the claim", async () => {
  const plant = plants.find(({ name }) => name.startsWith("a witness votes"))!;
  const scope = scopes.find(({ name }) => name === plant.scope)!;
  const finding = new Explorer(await openSource(plant), scope).explore(500_000);
  expect(finding.counterexample).toEqual([
    "p campaign",
    "p -> s vote in 1 log 0@0",
    "s -> p vote-answer in 1 yes",
    "p -> w append in 1 after 0@0 [1@1 <empty>] commit 0",
    "w -> p append-answer in 1 accepted 1",
    "s campaign",
    "s -> w vote in 2 log 0@0",
    "w -> s vote-answer in 2 yes",
    "s leads 2 without what is committed at 1: 1 empty ",
  ]);
});
