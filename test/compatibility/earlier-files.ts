import { execFileSync } from "node:child_process";
import { join } from "node:path";

/** The folders of the archive: a certificate directory with contexts, and two rendered fleets. */
export type EarlierFiles = "certificates" | "fleets/by-geography" | "fleets/page";

/** Unpacks the contents of one folder of the files that the command of 0.1.0 has written. */
export function unpackEarlierFiles(name: EarlierFiles, destination: string): void {
  const archive = join(import.meta.dirname, "fixtures/da7fc5aa-files.tar.gz");
  const strip = `--strip-components=${name.split("/").length}`;
  execFileSync("tar", ["-xzf", archive, "-C", destination, strip, name]);
}
