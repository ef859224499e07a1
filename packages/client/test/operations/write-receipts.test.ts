import { MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import { FakeFleet } from "../fakes/fake-fleet.ts";

test("the outcome of a write that its region has forgotten is UNKNOWN", async () => {
  const fleet = new FakeFleet();
  const client = await fleet.client();
  for (const server of fleet.servers.values()) {
    server.script = (request) => {
      if (request.delete !== undefined) return { provisional: true, receiptId: "us-west-7" };
      return request.receipts === undefined ? undefined : { receipts: { receipts: [] } };
    };
  }
  const write = await fleet.runtime.until(client.delete("/global/a"));
  await expect(fleet.runtime.until(write.settled)).rejects.toMatchObject({
    code: "UNKNOWN",
    description: "us-west no longer knows the outcome of the write us-west-7",
  });
});

test("a question that times out does not end the wait for an outcome", async () => {
  const fleet = new FakeFleet();
  const client = await fleet.client();
  const late = { error: new MeridianError("DEADLINE", "the node is busy").toWire() };
  const answers = [late, { receipts: { receipts: [{ id: "us-west-7", state: "MERGED" }] } }];
  for (const server of fleet.servers.values()) {
    server.script = (request) => {
      if (request.delete !== undefined) return { provisional: true, receiptId: "us-west-7" };
      return request.receipts === undefined ? undefined : answers.shift();
    };
  }
  const write = await fleet.runtime.until(client.delete("/global/a"));
  expect(await fleet.runtime.until(write.settled)).toBe("MERGED");
});
