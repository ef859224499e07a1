/**
 * Runs the `meridian` command from source, and obeys SIGUSR2. The first signal stops time. The next
 * ones begin and end a count in turn. A count is written as a `Total` to the file `LONE_TOTAL`.
 */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { GCProfiler } from "node:v8";
import { CallMeter } from "../counts/call-meter.ts";
import { collectGarbage, youngBytes } from "../counts/meters.ts";
import type { Total } from "./cost.ts";
import { stopTime } from "../still-time.ts";

// The store looks at an almost full disk before each write. The count must not depend on that.
const { statfsSync } = fs;
const roomy = (path: string): object => Object.assign(statfsSync(path), { bavail: 2 ** 30 });
Object.assign(fs, { statfsSync: roomy });
syncBuiltinESMExports();

const tests = new URL("../..", import.meta.url).href;
const meter = new CallMeter((url) => !url.startsWith(tests), false);
const collections = new GCProfiler();
let signals = 0;
let bytesBefore = 0;

/** Small buffers are cut from a shared slab, of which a count may find any part used already. */
function allocatedBytes(): number {
  const { buffer: slab, byteOffset: used } = Buffer.allocUnsafe(1);
  return youngBytes() + process.memoryUsage().arrayBuffers - (slab.byteLength - used);
}

process.on("SIGUSR2", () => {
  signals += 1;
  if (signals === 1) return stopTime();
  if (signals % 2 === 0) {
    meter.reset();
    collectGarbage();
    collections.start();
    bytesBefore = allocatedBytes();
    return;
  }
  const bytes = allocatedBytes() - bytesBefore;
  const { statistics } = collections.stop();
  const total: Total = { bytes, collections: statistics.length, calls: meter.takeEach() };
  fs.writeFileSync(process.env["LONE_TOTAL"] ?? "", JSON.stringify(total));
});

const { main } = await import("@meridian/cli/src/main.ts");
await main(process.argv.slice(2));
