import type { TestCase, TestModule, TestSuite } from "vitest/node";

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
    const suites = [...module.children.allSuites()];
    // A suite without tests, as `describe.todo` makes one, counts as one test that has not run.
    const empty = suites.filter((suite) => suite.children.size === 0);
    const tests = [...module.children.allTests(), ...empty].map((test) => ({
      file,
      test: test.fullName,
      ...(test.type === "test" ? endOf(test) : skipOf(test)),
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
      return skipOf(test, result.note);
    case "pending":
      return { kind: "wrong", reason: "the test did not end" };
  }
}

/** Vitest reports a test that a filter or a failed hook has left out just like one that skips. */
function skipOf(test: TestCase | TestSuite, note?: string): End {
  const line = lineOf(test);
  const isFiltered = test.project.globalConfig.testNamePattern?.test(test.fullName) === false;
  const suites = [test.module, ...line.filter((one) => one.type === "suite")];
  const isPrevented = suites.some((suite) => suite.errors().length > 0);
  if (note === undefined && (isFiltered || isPrevented)) return { kind: "unrun", reason: "" };
  return { kind: "skipped", reason: note ?? "it gives no reason" };
}

/** Returns a test's suites from the outermost, and then the test. */
function lineOf(test: TestCase | TestSuite): (TestCase | TestSuite)[] {
  return test.parent.type === "module" ? [test] : [...lineOf(test.parent), test];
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
