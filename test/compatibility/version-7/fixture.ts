import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import type * as version6 from "../version-6/fixture.ts";

/** The commit of the release. */
export const commit = "c81346fd0574c17112d2e326ec9cf8ce31baf6fd";

/** The `record.json` of the archive. */
export interface Recorded extends version6.Recorded {
  /** The output of the Go and Python programs, by their name and language. */
  readonly printed: Readonly<Record<string, Readonly<Record<string, object>>>>;
}

/** Unpacks the archive, and returns its record. */
export function unpack(destination: string): Recorded {
  const archive = join(import.meta.dirname, "../fixtures/c81346fd.tar.gz");
  execFileSync("tar", ["-xzf", archive, "-C", destination]);
  return JSON.parse(readFileSync(join(destination, "record.json"), "utf8")) as Recorded;
}
