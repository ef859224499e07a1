/**
 * An HTTP server that keeps its feature flags current with a watch. GET / returns all flags as JSON
 * from memory, so requests never wait for the platform. A flag set in any region arrives after only
 * the network delay.
 *
 *   MERIDIAN_REGION=apac node deploy/examples/flag-server.mjs
 *
 * `platform.mjs` says which variables select the platform. FLAGS is the parent znode of the flags
 * (default /global/flags). PORT is the port to listen on (default 7390).
 */
import { createServer } from "node:http";
import { MeridianError } from "meridian";
import { connectNear } from "./platform.mjs";

const root = process.env["FLAGS"] ?? "/global/flags";
const port = Number(process.env["PORT"] ?? 7390);

const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => stop.abort());

const meridian = await connectNear();
/** @type {Map<string, string>} */
const flags = new Map();

const server = createServer((_request, response) => {
  response.setHeader("content-type", "application/json");
  response.end(
    `${JSON.stringify({ region: meridian.region, flags: Object.fromEntries(flags) })}\n`,
  );
});
server.listen(port, "127.0.0.1", () => {
  console.log(`flags of ${root} in ${meridian.region}: http://127.0.0.1:${port}`);
});

while (!stop.signal.aborted) {
  try {
    await readAll();
    await follow();
  } catch (error) {
    // Retry after COMPACTED (the missed changes are gone) and NO_NODE (no flag is set yet).
    if (!(error instanceof MeridianError)) throw error;
    console.error(error.message);
    await new Promise((resolve) => {
      setTimeout(resolve, 1_000);
    });
  }
}
server.close();
await meridian.close();

/** Reads all flags from this region's mirror. */
async function readAll() {
  const { children } = await meridian.children(root, { withData: true, consistency: "regional" });
  flags.clear();
  for (const { name, data } of children) flags.set(name, Buffer.from(data ?? []).toString());
}

/** Applies every change since the last read, whose position is in the client's causal token. */
async function follow() {
  const { signal } = stop;
  const events = meridian.watch(root, { recursive: true, from: meridian.token, signal });
  for await (const event of events) {
    const name = event.path.slice(root.length + 1);
    if (name === "") continue;
    if (event.kind === "deleted") flags.delete(name);
    else flags.set(name, event.text ?? "");
    console.log(`${event.kind} ${name} = ${event.text ?? ""}`);
  }
}
