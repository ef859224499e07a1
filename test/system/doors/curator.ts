import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "vitest";

import { LineProgram } from "../stores/line-program.ts";
import { root } from "../support/program.ts";
import type { Scratch } from "../support/scratch.ts";

/** Returns Curator's class path, or skips the test. */
export function curatorClasses(scratch: Scratch, context: TestContext): Promise<string> {
  return classesOf("curator", scratch, context);
}

/** Returns the class path of a Java client of ZooKeeper, or skips the test. */
export async function classesOf(
  client: "curator" | "kafka",
  scratch: Scratch,
  context: TestContext,
): Promise<string> {
  const project = join(root, "packages/doors/test/zookeeper/clients", client, "pom.xml");
  const list = join(scratch.path, "libraries");
  const goal = ["validate", "dependency:build-classpath", `-Dmdep.outputFile=${list}`];
  const maven = new LineProgram("mvn", ["-q", "-B", "-f", project, ...goal]);
  const code = await maven.ended.catch(String);
  context.skip(code !== 0, "needs Java 25, Maven 3.10 and a registry");
  return readFileSync(list, "utf8").trim();
}
