import { expect, test } from "vitest";
import { requestOf, UsageError } from "./arguments.ts";
import { catchingSeeds, catchingSeedsFile } from "./catching-seeds.ts";
import { simulate } from "./command.ts";
import { core } from "./core/core.ts";
import { occurrences } from "./plant.ts";
import { plants } from "./plants/index.ts";
import { outcomeOf } from "./scenario.ts";
import { scenarios } from "./scenarios.ts";
import { Tally } from "./tally.ts";
import { EventTrace } from "./trace.ts";

test("nothing false is said and everything recovers: core", async () => {
  for (let seed = 1; seed <= 4; seed += 1) {
    const { failure } = await outcomeOf(core, seed, () => new EventTrace());
    expect(failure, `core, seed ${seed}`).toBeUndefined();
  }
});

test("an old copy of a disk does not apply the tail that a later leader has replaced", async () => {
  const events: string[] = [];
  const trace = () => new EventTrace((event) => events.push(event));
  expect((await outcomeOf(core, 1_070_638_459, trace)).failure).toBeUndefined();
  expect(events.join("\n")).toContain("is put back to an old copy");
});

test("every bug can still be planted: its text is in the sources exactly once", () => {
  expect(plants.length).toBeGreaterThanOrEqual(25);
  expect(new Set(plants.map(({ name }) => name)).size).toBe(plants.length);
  const unfit = plants.filter(
    (plant) =>
      occurrences(plant) !== 1 || plant.find === plant.replace || !scenarios.has(plant.scenario),
  );
  expect(unfit.map(({ name }) => name)).toEqual([]);
});

test("the table of catching seeds names only bugs that can be planted", () => {
  const names = new Set(plants.map(({ name }) => name));
  expect(new Set(catchingSeeds(catchingSeedsFile).keys()).difference(names)).toEqual(new Set());
});

test("a long run fails when it did not exercise what it should", () => {
  const missing: number[] = [];
  const tally = new Tally({ "leader change": 0.5, crash: 0.1 });
  for (let seed = 1; seed <= 100; seed += 1) {
    const counts = { "leader change": seed % 3 === 0 ? 2 : 0, crash: 1 };
    tally.add({ seed, hash: "", counts, failure: undefined });
    missing.push(tally.missing.length);
  }
  // Runs with fewer seeds have no coverage requirements.
  expect(missing.indexOf(1)).toBe(99);
  expect(tally.missing).toEqual([{ kind: "leader change", total: 66, share: 0.33, required: 0.5 }]);
});

test.each([
  [[], "which seeds?"],
  [["--seeds", "9..3"], "did you mean 3..9?"],
  [["--seeds", "a"], "takes A..B or one number"],
  [["--seeds", "1..9", "--events"], "for one seed"],
  [["--seeds", "1", "--scenario", "x"], "known are: core"],
  [["--seeds", "1", "--plant", "x"], "--plant list"],
  [["--seeds", "1", "-o", "xml"], 'takes "json"'],
  [["--seeds", "1", "--workers", "0"], "from 1 to 99"],
  [["--fresh", "soon"], "takes minutes"],
  [["--fresh", "1", "--seeds", "1"], "cannot be combined with --seeds"],
  [["--fresh", "1", "--scenario", "scripts"], "runs one of: core"],
  [["--kept", "--events"], "cannot be combined with --events"],
  [["--seeds", "1", "--plant", "minority-quorum", "--keep-seeds"], "is for a hunt"],
  [["--sedes", "1"], "npm run simulate -- "],
])("%j teaches what is expected", (argv, lesson) => {
  const ask = (): unknown => requestOf(argv);
  expect(ask).toThrow(UsageError);
  expect(ask).toThrow(lesson);
});

test("what makes no sense ends with status 2 and the way to the help", async () => {
  const { status, errors } = await simulate("--seeds", "3..1");
  expect(status).toBe(2);
  expect(errors).toContain("npm run simulate -- --help");
});
