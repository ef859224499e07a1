/** Runs `meridian` from source. On SIGWINCH, it writes the calls since the last one to a file. */
import { writeFileSync } from "node:fs";
import { CallMeter } from "./counts/call-meter.ts";

const tests = new URL("..", import.meta.url).href;
const meter = new CallMeter((url) => !url.startsWith(tests) && !url.startsWith("node:"), false);

process.on("SIGWINCH", () => {
  const calls = meter.takeEach().reduce((sum, [, , count]) => sum + count, 1);
  writeFileSync(process.env["CALLS_FILE"] ?? "", `${calls}\n`);
});

const { main } = await import("@meridian/cli/src/main.ts");
await main(process.argv.slice(2));
