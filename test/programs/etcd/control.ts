/** The verdicts of etcd's tests at etcd itself. */
import { join } from "node:path";

import { controlResults, type Results } from "../control-results.ts";
import { type EtcdTest, runAll, suiteVersions } from "./suite.ts";

/**
 * Returns the verdict of each test, from an earlier run if that is kept. A test that failed in the
 * earlier run runs again: a missed deadline must not exempt the doors from it for good.
 */
export async function verdictsAtEtcd(tests: readonly EtcdTest[]): Promise<Results> {
  const { results, isFresh } = await controlResults({
    name: "etcd",
    facts: [...(await suiteVersions()), ...tests.map(({ name }) => name)],
    files: ["control.ts", "suite.ts", "door.go"].map((file) => join(import.meta.dirname, file)),
    run: () => verdictsOf(tests),
    isSound: mostlyPasses,
  });
  if (isFresh) return results;
  const failed = tests.filter(({ name }) => results.get(name) === "failed");
  return new Map([...results, ...(await verdictsOf(failed))]);
}

/** Whether over 90 % of the tests that are not skipped pass, as they do in a working harness. */
export function mostlyPasses(verdicts: Results): boolean {
  const ran = [...verdicts.values()].filter((verdict) => verdict !== "skipped");
  return ran.filter((verdict) => verdict === "passed").length > 0.9 * ran.length;
}

async function verdictsOf(tests: readonly EtcdTest[]): Promise<Results> {
  const outcomes = [...(await runAll(tests))];
  return new Map(outcomes.map(([name, { verdict }]) => [name, verdict]));
}
