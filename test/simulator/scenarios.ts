import type { Scenario } from "./scenario.ts";

/** All scenarios, loaded on demand. The first is the default. */
export const scenarios: ReadonlyMap<string, () => Promise<Scenario>> = new Map([
  ["core", async () => (await import("./core/core.ts")).core],
  ["plain", async () => (await import("./core/core.ts")).plain],
  ["hierarchy", async () => (await import("./hierarchy/hierarchy.ts")).hierarchy],
  ["settings", async () => (await import("./core/settings.ts")).settings],
  ["platform", async () => (await import("./platform/platform.ts")).platform],
  ["recipes", async () => (await import("./recipes/recipes.ts")).recipes],
  ["applications", async () => (await import("./applications/applications.ts")).applications],
  ["writers", async () => (await import("./writers/writers.ts")).writers],
  ["residency", async () => (await import("./residency/residency.ts")).residency],
  ["homes", async () => (await import("./homes/homes.ts")).homes],
  ["groups", async () => (await import("./groups/groups.ts")).groups],
  ["local-reads", async () => (await import("./local-reads/local-reads.ts")).localReads],
  ["copies", async () => (await import("./copies/copies.ts")).copies],
  ["zones", async () => (await import("./zones/zones.ts")).zones],
  ["zones-control", async () => (await import("./zones/zones.ts")).zonesControl],
  ["backends", async () => (await import("./backends/backends.ts")).backends],
  ["doors", async () => (await import("./doors/doors.ts")).doors],
  ["calls", async () => (await import("./calls/calls.ts")).calls],
  ["degraded", async () => (await import("./degraded/degraded.ts")).degraded],
  ["stores", async () => (await import("./stores/stores.ts")).stores],
  ["backups", async () => (await import("./backups/backups.ts")).backups],
  ["scripts", async () => (await import("./scripts.ts")).scripts],
]);

/** Name of the default scenario. */
export const defaultScenario = "core";
