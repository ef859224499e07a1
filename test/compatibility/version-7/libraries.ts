import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

import type { Language } from "../../system/libraries/driver.ts";
import { cleanEnvironment, root } from "../../system/support/program.ts";
import type { Platform } from "../version-2/platform.ts";

/** The folders in `libraries`. Each has a `program.go` and a `program.py`. */
export const programs = ["calls", "large-values"] as const;

/**
 * Runs a program with the library in `checkout`, and returns the JSON that it prints. The program
 * writes below `path`, which must not exist yet.
 */
export async function runProgram(
  platform: Platform,
  name: (typeof programs)[number],
  language: Language,
  checkout: string,
  path: string,
): Promise<object> {
  const cwd = join(checkout, "packages", language);
  const env = {
    ...cleanEnvironment(),
    MERIDIAN_ENDPOINTS: platform.addressOf("us-west-1"),
    PYTHONPATH: join(cwd, "src"),
  };
  const run = async (command: string, ...args: readonly string[]): Promise<string> =>
    (await promisify(execFile)(command, args, { cwd, env, timeout: 600_000 })).stdout;
  const source = join(import.meta.dirname, "libraries", name, "program");
  if (language === "go") return JSON.parse(await run("go", "run", `${source}.go`, path)) as object;
  const python = await run(process.execPath, join(root, "test/libraries/tools.mjs"), "--python");
  return JSON.parse(await run(python, "-B", `${source}.py`, path)) as object;
}
