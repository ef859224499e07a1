import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import type { Sessions } from "./contents.ts";

/** The commit of the release. */
export const commit = "f158a39487a58705d60abf0345a8a0203b0ec7b8";

/** The `record.json` in each folder of the archive. */
export interface Recorded {
  /** The build that wrote the folder, and the Node that ran it. */
  readonly writer: { readonly commit: string; readonly version: string; readonly node: string };
  readonly sessions: Sessions;
  readonly observed: Readonly<Record<string, object>>;
}

/** Unpacks the contents of one folder of the archive, and returns its record. */
export function unpack(name: string, destination: string): Recorded {
  const archive = join(import.meta.dirname, "../fixtures/f158a394.tar.gz");
  execFileSync("tar", ["-xzf", archive, "-C", destination, "--strip-components=1", name]);
  return JSON.parse(readFileSync(join(destination, "record.json"), "utf8")) as Recorded;
}
