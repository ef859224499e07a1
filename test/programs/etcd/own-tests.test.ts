/** Runs etcd 3.7's own client tests at doors and at etcd. `MERIDIAN_ETCD_TESTS` selects by name. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { printFigure } from "../../system/support/figures.ts";
import { succeeds } from "../../system/support/installed.ts";
import { mostlyPasses, verdictsAtEtcd } from "./control.ts";
import { differences as atHome, farAway, namesOf } from "./differences.ts";
import { buildSuite, runAll } from "./suite.ts";

const chosen = new RegExp(process.env["MERIDIAN_ETCD_TESTS"] ?? "");

/** The verdicts at etcd, which both places are compared with. */
let control: ReturnType<typeof verdictsAtEtcd> | undefined;

test.for([
  { where: "at home", flags: [], differences: atHome },
  { where: "far from a strict root", flags: ["--far"], differences: [...atHome, ...farAway] },
])(
  "a door $where fails only the known ones of etcd's tests",
  { timeout: 3_600_000 },
  async ({ flags, differences }, context) => {
    context.skip(!succeeds("go", "version"), "needs Go: apt-get install golang-go");
    const tests = (await buildSuite()).filter(({ name }) => chosen.test(name));
    const atEtcd = await (control ??= verdictsAtEtcd(tests));
    const passing = tests.filter(({ name }) => atEtcd.get(name) === "passed");
    const atDoor = await runAll(passing, await startHost(flags));
    const failed = [...atDoor].filter(([, { verdict }]) => verdict !== "passed");
    const broken = [...atEtcd].filter(([, verdict]) => verdict === "failed");
    printFigure("etcd", `passes ${passing.length} of ${tests.length}`);
    for (const [name] of broken) printFigure("fails at etcd", name);
    printFigure("the door", `passes ${passing.length - failed.length} of those`);

    const known = new Set(differences.flatMap(namesOf));
    const unknown = failed.filter(([name]) => !known.has(name));
    for (const [name, { output }] of unknown) console.info(`${name}\n${output.slice(-4_000)}`);
    expect
      .soft(
        unknown.map(([name]) => name),
        "unknown differences",
      )
      .toEqual([]);
    const certain = differences.filter(({ isRace }) => !isRace).flatMap(namesOf);
    const mended = certain.filter((name) => atDoor.get(name)?.verdict === "passed");
    expect.soft(mended, "known differences that are gone").toEqual([]);
    expect(mostlyPasses(atEtcd), "etcd passes over 90 % of its tests").toBe(true);
  },
);

/** Starts `door-host.ts`, and returns its address. It ends with its standard input. */
async function startHost(flags: readonly string[]): Promise<string> {
  const words = [
    "--conditions=@meridian/source",
    join(import.meta.dirname, "door-host.ts"),
    ...flags,
  ];
  const host = spawn(process.execPath, words, { stdio: ["pipe", "pipe", "inherit"] });
  onTestFinished(() => void host.stdin.end());
  const [address] = (await once(host.stdout, "data")) as [Buffer];
  return address.toString().trim();
}
