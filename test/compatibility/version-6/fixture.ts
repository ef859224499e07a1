import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import type { Sessions } from "../version-5/contents.ts";
import type * as version5 from "../version-5/fixture.ts";

/** The commit of the release. */
export const commit = "b59ce3dc99efd3f5ad98969fff6fb54a0eafe234";

/** What the fixture's writer notes for the observations. */
export interface Marks {
  readonly sessions: Sessions;
  /** A time within the continuous backup, after its first change and before its last. */
  readonly moment: string;
}

/** The `record.json` of the archive. */
export type Recorded = version5.Recorded & Marks;

/** Unpacks the archive, and returns its record. */
export function unpack(destination: string): Recorded {
  const archive = join(import.meta.dirname, "../fixtures/b59ce3dc.tar.gz");
  execFileSync("tar", ["-xzf", archive, "-C", destination]);
  return JSON.parse(readFileSync(join(destination, "record.json"), "utf8")) as Recorded;
}
