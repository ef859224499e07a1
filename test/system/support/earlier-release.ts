import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";

import { root } from "./program.ts";

/** The release from which a rolling upgrade starts: 0.6.0. */
export const lastRelease = "c81346fd";

/** The releases that tests build: the last one, and 0.5.0, whose nodes and SDKs are refused. */
export type Release = typeof lastRelease | "b59ce3dc";

const modules = join(root, "node_modules");

/** Whether the earlier release can be built. A shallow clone does not contain its commit. */
export function hasEarlierRelease(commit: Release = lastRelease): boolean {
  try {
    execFileSync("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: root, stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}

/**
 * Builds the earlier release from the repository's history, and returns its directory. Later calls
 * reuse the build. Its packages import each other, and everything else from this checkout.
 */
export function earlierRelease(commit: Release = lastRelease): string {
  const place = join(modules, ".cache/meridian", commit);
  if (existsSync(place)) return place;
  const building = `${place}.${process.pid}`;
  mkdirSync(join(building, "node_modules/@meridian"), { recursive: true });
  try {
    const archive = execFileSync(
      "git",
      ["archive", commit, "packages", "protos", ":(glob)*.json"],
      {
        cwd: root,
        maxBuffer: 256 << 20,
      },
    );
    execFileSync("tar", ["-x", "-C", building], { input: archive });
    for (const name of readdirSync(modules)) {
      if (name === "@meridian" || name.startsWith(".")) continue;
      symlinkSync(join(modules, name), join(building, "node_modules", name));
    }
    for (const name of readdirSync(join(building, "packages"))) {
      const link = join(building, "node_modules/@meridian", name);
      symlinkSync(join("../../packages", name), link);
    }
    const compiler = join(modules, "typescript/bin/tsc");
    execFileSync(process.execPath, [compiler, "-b", "packages", "--noCheck"], { cwd: building });
    renameSync(building, place);
  } catch (error) {
    // Another test file has built it in the meantime.
    if (!existsSync(place)) throw error;
  } finally {
    rmSync(building, { recursive: true, force: true });
  }
  return place;
}
