/** Runs `meridian` from source. SIGUSR2 appends the calls since the last one to a file. */
import { appendFileSync } from "node:fs";
import { CallMeter } from "./call-meter.ts";

const tests = new URL("../..", import.meta.url).href;
const meter = new CallMeter((url) => !url.startsWith(tests), false);

process.on("SIGUSR2", () => {
  const calls = meter.takeEach().reduce((sum, [, , count]) => sum + count, 0);
  appendFileSync(process.env["CALLS_FILE"] ?? "", `${calls}\n`);
});

const { main } = await import("@meridian/cli/src/main.ts");
await main(process.argv.slice(2));
