/**
 * Programs and command lines written for version 4. Do not adapt them to later versions: their
 * results are recorded in the fixture.
 */
import type { Meridian, MeridianError } from "@meridian/client";

import { codeOf, GenericClient } from "../../system/regions/generic-client.ts";
import { RecipeClient } from "../../system/regions/recipe-client.ts";
import { until } from "../../system/support/condition.ts";
import type { SplitPlatform } from "./split-platform.ts";

/** Lines whose values are recorded, in execution order. Each is run with `-o json`. */
export const commandLines: readonly string[] = [
  "group ls",
  "group remove europe --dry-run",
  "zone put /video --home jobs --replicate none",
  "zone move /video --to europe --dry-run",
  "backup verify --to backups/europe",
  "plan latency fleet.yaml --group europe",
];

/** Lines whose values vary. The keys and types of their JSON are recorded. */
export const reportLines: readonly string[] = [
  "member list --cluster jobs",
  "global release --cluster europe",
];

/** Uses groups through the SDK, and moves a zone that has moved before. */
export async function callSdk(client: Meridian): Promise<object> {
  const outcomeOf = (call: Promise<unknown>) =>
    call.then(
      () => "done",
      (error: unknown) => (error as MeridianError).code,
    );
  const steps: string[] = [];
  const { from, to } = await client.zones.move("/to-region", "jobs", {
    onStep: (step) => steps.push(step),
  });
  const { text, stat } = await client.get("/to-region/value");
  const parts = ["/europe/a", "/to-region/a"].map((path) => ({ kind: "create" as const, path }));
  return {
    groups: client.groups.names.toSorted(),
    move: { from, to, steps, text, version: stat.version },
    unknownHome: await outcomeOf(client.zones.move("/europe", "nowhere")),
    removalInUse: await outcomeOf(client.groups.remove("jobs", { dryRun: true })),
    multiAcrossGroups: await outcomeOf(client.multi(parts)),
  };
}

/** Calls a regional node, which forwards to a group: request ids, tokens, a watch and recipes. */
export async function callPlain(platform: SplitPlatform): Promise<object> {
  using client = new GenericClient(platform.addressOf("eu-west-1"));
  using recipes = new RecipeClient(platform.addressOf("eu-west-1"));
  const path = "/europe/plain";
  const { token } = await client.call("Create", { create: { path } });
  for (const requestId of ["a", "a", "b"]) await client.set(path, requestId, { requestId });
  const watch = client.watch(path, { token });
  await until("the watched writes", 20_000, () => watch.values[1]);
  watch.cancel();
  const { response, servedBy } = await client.get(path);
  const session = await recipes.open(path);
  const election = { path: "/europe/plain-election", session };
  const { fencingToken } = await recipes.call("Campaign", election);
  const attempt = await recipes.call("Lock", { path: "/europe/sdk-lock", session, tryOnly: true });
  return {
    read: [response.consistency, response.node?.stat.version, servedBy.cluster],
    watched: watch.values,
    withoutVersion: await client.call("Set", { set: { path } }).catch(codeOf),
    sum: (await recipes.call("Add", { path: "/europe/counter", amount: -2 })).value,
    takesHeldLock: attempt.held,
    resigned: await recipes.refusal("Resign", { ...election, fencingToken }),
    closed: await recipes.refusal("CloseSession", { session }),
    renewed: await recipes.refusal("KeepAlive", { session }),
  };
}

/** The type of each metric that the release added. */
export async function readMetrics(platform: SplitPlatform): Promise<object> {
  const response = await fetch(`http://${platform.addressOf("us-west-1 metrics")}/metrics`);
  const added =
    /^# TYPE (meridian_(?:file_dam|log_lines|mirror_stale|port_|problem|ready)\S*) (\S+)$/gm;
  const types = [...(await response.text()).matchAll(added)];
  return Object.fromEntries(types.map(([, name = "", type]) => [name, type]));
}
