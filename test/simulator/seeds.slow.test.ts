import { expect, test } from "vitest";
import { seed } from "../gate/seed.ts";
import { simulate } from "./command.ts";

/** The random scenarios, each with its number of seeds. */
const counts = {
  core: 40,
  plain: 20,
  hierarchy: 20,
  settings: 20,
  platform: 4,
  recipes: 4,
  applications: 10,
  writers: 4,
  residency: 4,
  homes: 4,
  groups: 4,
  copies: 4,
  backends: 4,
  doors: 10,
  calls: 16,
  degraded: 10,
  stores: 10,
  backups: 20,
  zones: 4,
  "local-reads": 8,
};

test.for(Object.entries(counts))(
  "the scenario %s passes %i seeds",
  { timeout: 900_000 },
  async ([scenario, count]) => {
    const options = ["--scenario", scenario, "--seeds", `${seed}..${seed + count - 1}`];
    const { status, ...printed } = await simulate(...options);
    const report = [`npm run simulate -- ${options.join(" ")}`, ...Object.values(printed)];
    expect(status === 0 ? "" : report.join("\n")).toBe("");
  },
);
