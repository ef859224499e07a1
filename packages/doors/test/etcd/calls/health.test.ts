import { expect, onTestFinished, test, vi } from "vitest";
import { RawClient } from "../support/client.ts";
import { openDoors } from "../support/live-door.ts";

test("the health service lists and watches, as etcd's does", async () => {
  const live = await openDoors();
  onTestFinished(() => live.close());
  const client = new RawClient(live.doors[0]?.address ?? "");
  onTestFinished(() => client.close());
  expect(await client.call("grpc.health.v1.Health/List", {})).toMatchObject({
    message: { statuses: { "": { status: "SERVING" } } },
  });
  for (const [service, status] of [
    ["", "SERVING"],
    ["other", "SERVICE_UNKNOWN"],
  ]) {
    const stream = client.exchange("grpc.health.v1.Health/Watch");
    stream.send({ service });
    await vi.waitFor(() => expect(stream.messages).toEqual([{ status }]), 10_000);
    expect(stream.ending).toBeUndefined();
  }
});
