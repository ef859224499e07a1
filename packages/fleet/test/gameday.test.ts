import type { FleetStatus } from "@meridian/admin";
import { expect, test } from "vitest";

import { namesOf, withNames } from "../src/gameday/names.ts";
import { play, type Stage } from "../src/gameday/play.ts";
import { parseScenario, type Step } from "../src/gameday/scenario.ts";
import { abortReason, brokenPromises } from "../src/gameday/verdict.ts";
import { WriteLedger } from "../src/gameday/write-ledger.ts";
import { scenarioText, shippedScenarios } from "../src/scenarios.ts";

const names = { primary: "a", leader: "a-1", region: "c", other: "b", edge: "c-edge" };

/** A stage that records its steps. Steps that kill "bad" fail, and waits call `later`. */
class Recorder implements Stage {
  readonly done: string[] = [];
  readonly #onWait: () => void;

  constructor(onWait: () => void = () => {}) {
    this.#onWait = onWait;
  }

  perform({ kill, wait }: Step): Promise<void> {
    if (wait !== undefined) this.#onWait();
    return kill === "bad" ? Promise.reject(new Error("no such region")) : Promise.resolve();
  }

  heal(): Promise<void> {
    this.done.push("healed");
    return Promise.resolve();
  }

  nowMs(): number {
    return 0;
  }

  onStep(text: string): void {
    this.done.push(text);
  }
}

const scenario = (steps: string) => {
  return parseScenario("day.yaml", `title: a day\nsteps:\n${steps}\nend:\n  - run: repair`);
};

test("every scenario that comes with the command fits a platform", () => {
  const grouped = { group: "g", zone: "/g", home: "a", away: "b" };
  expect(shippedScenarios()).toContain("primary-lost");
  for (const name of shippedScenarios()) {
    const read = withNames(parseScenario(name, scenarioText(name)), { ...names, ...grouped });
    expect(JSON.stringify(read)).not.toContain("$");
  }
});

test("whatever fails, the steps of the end follow, and everything is healed", async () => {
  const signal = new AbortController().signal;
  const good = new Recorder();
  const { failures } = await play(scenario("  - kill: a\n  - wait: 1s"), good, signal);
  const end = ["run repair", "heal everything", "healed"];
  expect([good.done, failures]).toEqual([["kill a", "wait 1s", ...end], []]);
  const bad = new Recorder();
  const course = await play(scenario("  - kill: bad\n  - wait: 1s"), bad, signal);
  expect(bad.done).toEqual(["kill bad", ...end]);
  expect(course.failures[0]).toContain("kill bad: Error: no such region");
});

test("an abort ends the steps, not the healing", async () => {
  const abort = new AbortController();
  const stage = new Recorder(() => abort.abort(new Error("enough")));
  const { failures } = await play(scenario("  - wait: 1s\n  - kill: a"), stage, abort.signal);
  expect(stage.done.slice(-3)).toEqual(["run repair", "heal everything", "healed"]);
  expect(failures).toEqual([expect.stringContaining("kill a: Error: enough")]);
});

test("mistakes of a file are told at their line before anything happens", () => {
  const wrong = "  - { kill: a, wait: 1s }\n  - explode: b\n  - wait: soon";
  expect(() => scenario(wrong)).toThrow(/day\.yaml:3:.*exactly one action: one of kill/);
  expect(() => scenario(wrong)).toThrow(/day\.yaml:4:.*unknown key/);
  expect(() => scenario(wrong)).toThrow(/day\.yaml:5:.*expected a duration/);
});

test("names stand for parts of the platform, and a missing part is refused", () => {
  const node = (name: string, region: string, role: string, cluster: string) => {
    return { node: name, region, role, cluster };
  };
  const nodes = [
    node("a-global", "a", "global-voter", "global"),
    node("b-global", "b", "global-voter", "global"),
    ...["a", "b", "c"].map((region) => node(`${region}-1`, region, "regional-voter", region)),
  ];
  const clusters = { global: { leader: "a-global", leaderRegion: "a" } };
  const found = namesOf({ nodes, clusters } as unknown as FleetStatus);
  expect(found).toEqual({ primary: "a", leader: "a-global", region: "c", other: "b" });
  expect(() => withNames(scenario("  - kill: $edge"), found)).toThrow("not found on this platform");
  const { steps } = withNames(scenario("  - run: echo $region $HOME"), found);
  expect(steps[0]?.run).toBe("echo $region $HOME");
});

test("a platform of one region has no links that could break", () => {
  const one = { primary: "a", leader: "a-1", region: "a", other: "a" };
  const flapping = parseScenario("flapping-link", scenarioText("flapping-link"));
  expect(() => withNames(flapping, one)).toThrow(
    "`partition` requires a platform with several regions",
  );
  expect(withNames(scenario("  - kill: $leader"), one).steps[0]?.kill).toBe("a-1");
});

test("a ledger knows what was lost, and how long nothing was acknowledged", () => {
  const ledger = new WriteLedger(0);
  ledger.acknowledge("a", 100);
  ledger.acknowledge("b", 5_100);
  ledger.fail("DEADLINE");
  const report = { acknowledged: 2, lost: 1, pauseMs: 5_000, errors: { DEADLINE: 1 } };
  expect(ledger.report(new Set(["a", "x"]), 6_000)).toEqual(report);
  expect(ledger.report(undefined, 20_000)).toMatchObject({ lost: undefined, pauseMs: 14_900 });
  const now = { startMs: 0, nowMs: 6_000 };
  expect(abortReason({ after: 60_000 }, [ledger], now)).toBeUndefined();
  expect(abortReason({ after: 5_000 }, [ledger], now)).toContain("longer than 5.0s");
  expect(abortReason({ after: 60_000, pause: 4_000 }, [ledger], now)).toContain("writes pause");
  expect(abortReason({ after: 60_000, errors: 0 }, [ledger], now)).toBe("1 write failed");
});

test("a lost write, a long pause and a broken promise are told", () => {
  const promises = [{ promise: "strict reads", checked: 9, violated: 2 } as const];
  const writes = { path: "/", from: "c", consistency: "strict", acknowledged: 9, errors: {} };
  const judge = (lost: number | undefined, pauseMs: number) => {
    const judged = [{ ...writes, lost, pauseMs }];
    return brokenPromises({ strict: 4_000 }, judged, { score: 1, promises: [] });
  };
  expect(judge(0, 4_000)).toEqual([]);
  expect(judge(3, 5_000)).toEqual([
    "/ from c: 3 writes lost",
    "/ from c: writes paused for 5.0s; the goal is 4.0s",
  ]);
  expect(judge(undefined, 0)).toEqual(["/ from c: the data could not be read after the drill"]);
  expect(brokenPromises({}, [], { score: 0.8, promises })).toEqual([
    "strict reads: 2 of 9 checks failed",
  ]);
});
