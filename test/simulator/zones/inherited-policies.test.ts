import { expect, test } from "vitest";
import { policyOf } from "./policy.ts";
import { a, staged } from "./staged.ts";

const policies = [
  { replicate: [a] },
  { degraded: "provisional", conflict: "counter" },
  { strictReads: "local", replicate: "all" },
];
const spellings = [
  { above: "global", home: "" },
  { above: "", home: "global" },
];

test.each(spellings.flatMap((homes) => policies.map((policy) => ({ ...homes, policy }))))(
  "a zone with the home $home inherits $policy from one with the home $above",
  async ({ above, home, policy }) => {
    const { client, done } = await staged({ consistency: "strict", home: above, ...policy });
    await done(client.zones.put("/z/part", { consistency: "strict", home }));
    const zones = await done(client.zones.list());
    const part = zones.filter(({ prefix }) => prefix === "/z/part");
    expect(part.map((zone) => ({ ...zone, ...policyOf(zone) }))).toMatchObject([policy]);
  },
);

test("a zone that names the global tier does not inherit the default of replicate", async () => {
  const { client, done } = await staged({ consistency: "strict" });
  const { after } = await done(client.zones.put("/z/part", { home: "global" }));
  expect(after).toEqual({ prefix: "/z/part", consistency: "strict", home: "global" });
});
