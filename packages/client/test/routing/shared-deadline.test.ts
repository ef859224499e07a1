import { expect, test } from "vitest";
import type { Meridian } from "../../src/client.ts";
import type { OperationOptions } from "../../src/routing/router.ts";
import { FakeFleet } from "../fakes/fake-fleet.ts";
import { codeOf } from "../fakes/scene.ts";

const losses = { losses: [{ id: "1" }], more: true };
const receipts = { receipts: [{ id: "us-west-1" }], more: true };

type Run = (client: Meridian, options: OperationOptions) => Promise<unknown>;

/** Operations that take several requests, each of which is answered well before the deadline. */
const operations: readonly (readonly [string, Run])[] = [
  ["a long list", (client, options) => client.children("/shared", options)],
  ["a journal", (client, options) => client.journal.list(options)],
  ["provisional writes", (client, options) => client.receipts(options)],
  ["siblings", (client, options) => client.siblings("/shared/n1").resolve("x", options)],
  ["a counter", (client, options) => client.counter("/shared/n1").add(1, options)],
  ["a set", (client, options) => client.replicatedSet("/shared/n1").delete("x", options)],
  ["a leader", (client, options) => client.election("/locks/none").leader(options)],
  ["an entity", (client, options) => client.homes("/global").create("n1", options)],
];

test.each(operations)("all requests of one operation share its deadline: %s", async (_, run) => {
  const fleet = new FakeFleet();
  for (const place of ["us-west", "eu-west", "apac"]) {
    for (let n = 1; n <= 9; n += 1) fleet.cluster(place).seed(`/shared/n${n}`);
  }
  const client = await fleet.client();
  for (const server of fleet.servers.values()) {
    server.childrenMax = 1;
    server.script = (request) => {
      if (request.losses !== undefined) return { losses };
      return request.receipts === undefined ? undefined : { receipts };
    };
  }
  fleet.latencyMs = 200;
  const startMs = fleet.runtime.nowMs();
  const code = await fleet.runtime.until(codeOf(run(client, { deadlineMs: 1_000 })));
  expect([code, fleet.runtime.nowMs() - startMs <= 1_001]).toEqual([code, true]);
});
