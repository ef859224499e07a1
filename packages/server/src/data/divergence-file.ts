import { open, rename } from "node:fs/promises";
import { dirname } from "node:path";

import { makeDirectory, syncDirectory } from "@meridian/input";

/** Number of buffered characters that triggers a write. */
const batchMax = 256 * 1024;

/** Writes lines to a file atomically and durably, buffering one batch at a time. */
export async function writeLines(path: string, lines: Iterable<string>): Promise<void> {
  makeDirectory(dirname(path));
  const file = await open(`${path}.part`, "w");
  try {
    let batch = "";
    for (const line of lines) {
      batch += line;
      if (batch.length < batchMax) continue;
      await file.appendFile(batch);
      batch = "";
    }
    await file.appendFile(batch);
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(`${path}.part`, path);
  syncDirectory(dirname(path));
}
