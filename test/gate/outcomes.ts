import type { TestCase, TestModule } from "vitest/node";

/** How a test ended. */
export interface Outcome {
  /** The absolute path of the test's file, or "" for an error that vitest cannot place. */
  readonly file: string;
  /** The full name of the test, or "" for an error outside of the file's tests. */
  readonly test: string;
  /**
   * `late`: ran out of time without an answer. `wrong`: any other failure. `unrun`: left out by a
   * name filter, or after a failed hook.
   */
  readonly kind: "passed" | "skipped" | "unrun" | "late" | "wrong";
  /** The reason of a skip, or the first line of the first error. */
  readonly reason: string;
}

/** An error as vitest sends it from a worker. */
interface Failure {
  readonly name?: string | undefined;
  readonly message?: string | undefined;
  readonly code?: unknown;
  readonly cause?: unknown;
  readonly VITEST_TEST_PATH?: unknown;
}

/** Lists the outcome of every test, and of every error of a file, a hook or a stray promise. */
export function outcomesOf(modules: readonly TestModule[], stray: readonly Failure[]): Outcome[] {
  const ofModules = modules.flatMap((module) => {
    const file = module.moduleId;
    const errors = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors());
    const tests = [...module.children.allTests()].map((test) => ({
      file,
      test: test.fullName,
      ...endOf(test),
    }));
    return errors.length === 0 ? tests : [...tests, { file, test: "", ...failureOf(errors) }];
  });
  const ofStray = stray.map((error) => ({
    file: typeof error.VITEST_TEST_PATH === "string" ? error.VITEST_TEST_PATH : "",
    test: "",
    ...failureOf([error]),
  }));
  return [...ofModules, ...ofStray];
}

type End = Pick<Outcome, "kind" | "reason">;

function endOf(test: TestCase): End {
  const result = test.result();
  switch (result.state) {
    case "passed":
      // Errors beside a pass are those of attempts that vitest's own `retry` has repeated.
      return result.errors?.length ? failureOf(result.errors) : { kind: "passed", reason: "" };
    case "failed":
      return failureOf(result.errors);
    case "skipped":
      return { kind: result.note === undefined ? "unrun" : "skipped", reason: result.note ?? "" };
    case "pending":
      return { kind: "wrong", reason: "the test did not end" };
  }
}

function failureOf(errors: readonly Failure[]): End {
  const wrong = errors.find((error) => !isLate(error));
  const [reason = ""] = ((wrong ?? errors[0])?.message ?? "").split("\n");
  return { kind: errors.length > 0 && wrong === undefined ? "late" : "wrong", reason };
}

/**
 * Whether an error or one of its causes says that time ran out before an answer came. A wait whose
 * probe was answered to the end, with a state that the test did not expect, is not late: that is
 * how a lost write or a missed event looks.
 */
function isLate({ name, message = "", code, cause }: Failure): boolean {
  if (name === "AssertionError") return false;
  if (name === "TimeoutError" || code === "DEADLINE") return true;
  if (/^(Test|Hook) timed out in \d+ms/.test(message)) return true;
  return typeof cause === "object" && cause !== null && isLate(cause);
}
