import { MeridianError } from "@meridian/client";
import type { GroupPlan } from "@meridian/replica/harness";
import { groupIn } from "../groups/plans.ts";
import { must } from "../platform/failure.ts";
import type { Stage } from "../writers/stage.ts";

/** `near` lies in permitted regions. `wide` differs only in its witness, which is in apac. */
export const groups: readonly GroupPlan[] = [
  groupIn("near", ["eu-west", "us-west", "us-east"]),
  groupIn("wide", ["eu-west", "us-west", "apac"]),
];

/** A stale client sends restricted writes to a group whose witness may not hold them. */
export async function writeToWrongGroup(stage: Stage): Promise<void> {
  const stale = await stage.connect("us-west", "misled");
  stale.withholdsTopology = true;
  await stage.done(stale.client.create("/open/mark-open", "mark-open"));
  const zone = { consistency: "strict", home: "near", residency: nearSites } as const;
  await stage.done(stage.client("eu-west").client.zones.put("/open/club", zone));
  await stage.scene.run(1_000);
  // On a new stream, the group treats each write as a possible retry.
  for (const place of [0, 1]) await stage.toggle("wide", place);
  await stage.mend();
  await stage.done(stale.client.create("/open/club/mark-club", "mark-club"));
  await stage.done(stale.client.close());
  // The new residency has purged the first mark from the witness.
  await stage.scene.run(5_000);
  await stage.done(stage.client("eu-west").client.set("/open/mark-open", "mark-open"));
  await stage.scene.run(1_000);
}

/** Moves a restricted zone out of its group and back. A group with a site outside is refused. */
export async function moveRestricted(stage: Stage): Promise<void> {
  const { zones } = stage.client("eu-west").client;
  const refusal = await stage.done(zones.move("/club", "wide").catch((error: unknown) => error));
  const isDenied = refusal instanceof MeridianError && refusal.code === "RESIDENCY_DENIED";
  must(isDenied, () => "/club may move to a group with a witness in apac");
  for (const to of ["eu-west", "near"]) await stage.done(zones.move("/club", to));
  // For these moves, `wide` follows clusters that store restricted zones.
  for (const to of ["near", "wide", "eu-west"]) await stage.done(zones.move("/open", to));
}

/** The regions of the group `near`. */
export const nearSites: readonly string[] = ["eu-west", "us-west", "us-east"];
