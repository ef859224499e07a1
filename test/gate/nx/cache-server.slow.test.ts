import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout } from "node:timers/promises";
import { expect, test } from "vitest";
import { serveCache } from "./cache-server.mjs";

/** Node's servers give a connection 60 s for its first request, and look every 30 s. */
const unusedMs = 95_000;

test("a connection that Nx has long left unused still takes a request", async () => {
  const variables = await serveCache({ read: () => undefined }, { isFresh: false });
  const { port } = new URL(variables.NX_SELF_HOSTED_REMOTE_CACHE_SERVER);
  const token = variables.NX_SELF_HOSTED_REMOTE_CACHE_ACCESS_TOKEN;
  const socket = connect(Number(port), "127.0.0.1");
  const answer = once(socket, "data");
  await setTimeout(unusedMs);
  socket.write(`GET /v1/cache/a HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer ${token}\r\n\r\n`);
  expect(String(await answer)).toMatch(/^HTTP\/1.1 404/);
  socket.destroy();
}, 300_000);
