/** The check behind `npm run reference`, which fails for a command without a counterpart. */
import { Command } from "commander";
import { expect, test } from "vitest";

import { faultsOfCounterparts } from "./reference/command-methods.ts";

const program = new Command("meridian");
program.command("status");
program.command("quota").command("set");
const rows = { status: ["PlatformStatus"], "quota set": { reason: "It edits a file." } };

test("a command needs a method or a reason", () => {
  expect(faultsOfCounterparts(program, rows)).toEqual([]);
  for (const row of [{}, { status: [] }, { status: { reason: "" } }]) {
    expect(faultsOfCounterparts(program, { "quota set": ["SetQuota"], ...row })).toEqual([
      "`meridian status` has neither a method nor a reason",
    ]);
  }
});

test("a row names a command and methods that exist", () => {
  expect(faultsOfCounterparts(program, { ...rows, status: ["Get"], lag: ["Status"] })).toEqual([
    "`meridian status` names Get, which is no method",
    "there is no command `meridian lag`",
  ]);
});
