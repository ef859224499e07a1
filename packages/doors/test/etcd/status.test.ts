import { expect, onTestFinished, test, vi } from "vitest";
import { RawClient } from "./support/client.ts";
import { openDoors } from "./support/live-door.ts";

test("the status of a member that has a leader, but does not serve, has an error", async () => {
  const live = await openDoors();
  const client = new RawClient(live.doors[0]!.address);
  onTestFinished(() => (client.close(), live.close()));
  vi.spyOn(live.members[0]!, "serving", "get").mockReturnValue(false);
  expect(await client.call("Maintenance/Status", {})).toMatchObject({
    message: { errors: ["meridian: this member is not serving"] },
  });
});

test.each([
  ["NOSPACE", "growthRefusal", "the disk is full", 200],
  ["CORRUPT", "isWithheld", true, 503],
] as const)("/health fails under %s, unless it is excluded", async (alarm, key, value, ready) => {
  const live = await openDoors();
  onTestFinished(() => live.close());
  const get = (path: string) => fetch(`http://${live.doors[0]!.address}${path}`);
  const raised = vi.spyOn(live.members[0]!, key, "get").mockReturnValue(value);
  for (const path of ["/health", "/health?serializable=true&exclude=OTHER"]) {
    const answer = await get(path);
    expect(await answer.json()).toEqual({ health: "false", reason: `ALARM ${alarm}` });
    expect(answer.status).toBe(503);
  }
  const paths = [`/health?serializable=true&exclude=${alarm}`, "/livez", "/readyz/data_corruption"];
  expect((await Promise.all(paths.map(get))).map((it) => it.status)).toEqual([200, 200, ready]);
  raised.mockRestore();
  expect((await get("/health")).status).toBe(200);
});

test("calls, errors and bytes count alike over gRPC and at the gateway", async () => {
  const live = await openDoors();
  const { address } = live.doors[0]!;
  const client = new RawClient(address);
  onTestFinished(() => (client.close(), live.close()));
  const post = (path: string, body: object) => {
    const request = { method: "POST", body: JSON.stringify(body) };
    return fetch(`http://${address}/v3/${path}`, request);
  };
  const read = async (series: string): Promise<number> => {
    const text = await (await fetch(`http://${address}/metrics`)).text();
    return Number(new RegExp(`^\\w+${series}.* (\\d+)$`, "m").exec(text)?.[1]);
  };
  const watch = await post("watch", { create_request: { key: btoa("other") } });
  expect(await read('started.*"Watch"')).toBe(1);
  for (const put of [{ key: btoa("k"), value: "A".repeat(400_000) }, {}]) {
    await client.call("KV/Put", put);
    await post("kv/put", put);
  }
  await client.call("KV/Range", { key: btoa("k") });
  await watch.body?.cancel();
  client.close();
  await expect.poll(() => read('handled.*"Watch".*"Canceled"'), { timeout: 30_000 }).toBe(1);
  const puts = ['started.*"Put"', 'handled.*"Put".*"OK"', 'handled.*"Put".*"InvalidArgument"'];
  expect(await Promise.all(puts.map(read))).toEqual([4, 2, 2]);
  expect(await read("client_grpc_received")).toBeCloseTo(700_000, -5);
  expect(await read("client_grpc_sent")).toBeGreaterThan(300_000);
});
