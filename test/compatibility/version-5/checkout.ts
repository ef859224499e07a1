/** The checkout of a release, whose programs write a fixture. */
import { doesNotMatch, strictEqual } from "node:assert";
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";

import { checkout, release } from "../version-2/recording.ts";
import type { Recorded } from "./fixture.ts";

/**
 * Describes the build in the checkout.
 * @throws {Error} if the checkout is at another commit, has changes, or has a stale build.
 */
export function verifyCheckout(commit: string): Recorded["writer"] {
  const head = inCheckout("git", "rev-parse", "HEAD");
  strictEqual(head, commit, `${checkout} is at ${head}: check out ${commit}`);
  const changes = inCheckout("git", "--no-optional-locks", "status", "--porcelain");
  strictEqual(changes, "", `${checkout} has changes: use a clean checkout`);
  const pending = inCheckout("node_modules/.bin/tsc", "-b", "packages", "--dry");
  doesNotMatch(pending, /would build/, `the build in ${checkout} is stale: run \`npm run build\``);
  const version = inCheckout(process.execPath, release.program, "--version");
  return { commit: head, version, node: process.version };
}

/** Copies the release's Go and Python libraries into a new folder. */
export function copyLibraries(folder: string): void {
  const paths = ["packages/go", "packages/python/src"];
  const input = execFileSync("git", ["archive", "HEAD", ...paths], { cwd: checkout });
  mkdirSync(folder);
  execFileSync("tar", ["-x", "-C", folder], { input });
}

function inCheckout(command: string, ...args: readonly string[]): string {
  return execFileSync(command, args, { cwd: checkout, encoding: "utf8" }).trim();
}
