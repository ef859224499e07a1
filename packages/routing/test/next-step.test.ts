import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type Attempt, nextStep, type Trail } from "../src/index.ts";

const clusters = ["us", "eu", "apac"];
const table = new Set(clusters);
const first: Attempt = {
  cluster: "us",
  trail: undefined,
  sinceMs: 0,
  nowMs: 0,
  deadlineAtMs: 60_000,
  hasLeft: false,
  patience: { waitMs: 10_000, disputeMs: 3_000 },
};
const moving = { hint: "", retryAfterMs: 50 };
const naming = (hint: string) => ({ hint, retryAfterMs: 0 });

/** The attempt that follows a step. */
function after(step: ReturnType<typeof nextStep>, nowMs: number): Attempt {
  if (step.kind === "fail") throw new Error(`the call has failed: ${step.reason}`);
  return { ...first, cluster: step.cluster, trail: step.trail, nowMs };
}

test("a call goes to the owner that a refusal names", () => {
  expect(nextStep(naming("eu"), first, table)).toMatchObject({ kind: "go", cluster: "eu" });
});

test.each(["", "us", "moon"])("a call waits if us names %j as the owner", (hint) => {
  expect(nextStep(naming(hint), first, table)).toMatchObject({ kind: "wait", cluster: "us" });
});

test("two clusters that name each other are asked once between two waits", () => {
  const atEu = after(nextStep(naming("eu"), first, table), 10);
  const wait = nextStep(naming("us"), atEu, table);
  expect(wait).toMatchObject({ kind: "wait", cluster: "us", untilMs: 3_010 });
  expect(nextStep(naming("eu"), after(wait, 100), table).kind).toBe("go");
});

test("a dispute ends a call sooner than a move, and a move ends the dispute", () => {
  const disputed = nextStep(naming(""), first, table);
  const late = after(disputed, 3_000);
  expect(nextStep(naming(""), late, table)).toEqual({ kind: "fail", reason: "dispute" });
  const moved = nextStep(moving, late, table);
  expect(moved).toMatchObject({ kind: "wait", untilMs: 10_000 });
  expect(nextStep(naming(""), after(moved, 4_000), table)).toMatchObject({ untilMs: 7_000 });
  expect(nextStep(moving, after(moved, 10_000), table)).toEqual({ kind: "fail", reason: "moving" });
});

test("patience limits only waits, and the deadline limits them too", () => {
  expect(nextStep(naming("eu"), { ...first, nowMs: 20_000 }, table).kind).toBe("go");
  expect(nextStep(moving, { ...first, deadlineAtMs: 40 }, table)).toMatchObject({ untilMs: 40 });
});

test.each([moving, naming("eu")])("no step follows a caller's end: %j", (refusal) => {
  const left = nextStep(refusal, { ...first, hasLeft: true }, table);
  expect(left).toEqual({ kind: "fail", reason: "left" });
  const late = nextStep(refusal, { ...first, nowMs: 60_000 }, table);
  expect(late).toEqual({ kind: "fail", reason: "deadline" });
});

test("whatever clusters answer, none is asked twice without a wait, and calls end", async () => {
  const refusal = fc.record({
    hint: fc.constantFrom("", "moon", ...clusters),
    retryAfterMs: fc.constantFrom(0, 50),
  });
  await fc.assert(
    fc.property(fc.iterator(refusal, { minLength: Infinity }), (refusals) => {
      let asked = ["us"];
      let trail: Trail | undefined;
      let nowMs = 0;
      for (const refused of refusals) {
        const cluster = asked.at(-1) ?? "";
        const step = nextStep(refused, { ...first, cluster, trail, nowMs }, table);
        if (step.kind === "fail") return;
        trail = step.trail;
        asked = step.kind === "go" ? [...asked, step.cluster] : [step.cluster];
        nowMs += step.kind === "wait" ? 500 : 0;
        expect(new Set(asked).size).toBe(asked.length);
        expect(clusters).toContain(step.cluster);
        expect(nowMs).toBeLessThanOrEqual(first.patience.waitMs);
      }
    }),
  );
});
