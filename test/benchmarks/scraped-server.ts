/** Runs `meridian` from source, and writes the calls that each scrape takes to a file. */
import { subscribe } from "node:diagnostics_channel";
import { writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { CallMeter } from "./counts/call-meter.ts";

const tests = new URL("..", import.meta.url).href;
const meter = new CallMeter((url) => !url.startsWith(tests), false);

// A count lasts only from the request to its answer, so that few of the node's timers fall into it.
subscribe("http.server.request.start", (message) => {
  if (isScrape(message)) meter.reset();
});

subscribe("http.server.response.finish", (message) => {
  if (!isScrape(message)) return;
  const calls = meter.takeEach().reduce((sum, [, , count]) => sum + count, 0);
  writeFileSync(process.env["CALLS_FILE"] ?? "", `${calls}\n`);
});

function isScrape(message: unknown): boolean {
  return (message as { readonly request: IncomingMessage }).request.url === "/metrics";
}

const { main } = await import("@meridian/cli/src/main.ts");
await main(process.argv.slice(2));
