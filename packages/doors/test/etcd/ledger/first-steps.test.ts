import { Scene } from "@meridian/replica/harness";
import { expect, test, vi } from "vitest";
import { chunksOf } from "../../../src/etcd/kv/range-stream.ts";
import { servicesAt } from "../support/services.ts";

type Services = ReturnType<typeof servicesAt>;
const all = { key: Buffer.from("/"), range_end: Buffer.from("0") };
const put = (key: string) => ({ request_put: { key: Buffer.from(key), value: Buffer.of() } });
const afterPut =
  (range: object) =>
  async ({ kv, call }: Services) => {
    const success = [put("other"), { request_range: { ...all, ...range } }];
    const { responses } = await kv.txn({ compare: [], success, failure: [] }, call);
    return responses[1]?.response_range?.count;
  };
const reads = {
  "a count after a write": afterPut({ count_only: true }),
  "a list after a write": afterPut({}),
  "the pages of a snapshot": async ({ kv, call }: Services) => {
    const request = { ...all, serializable: true };
    let count = 0;
    for await (const { kvs } of chunksOf(request, call.request.caller, (it) => kv.range(it, call)))
      count += kvs?.length ?? 0;
    return count;
  },
};

test.each(Object.entries(reads))("%s: many keys are read only in turns", async (_, read) => {
  const plan = { cluster: "us-west", voters: 1 };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const services = servicesAt(group, await group.led());
  const { store, kv, call } = services;
  for (let batch = 0; batch < 10; batch += 1) {
    const success = Array.from({ length: 100 }, (_key, at) => put(`/${batch}/${at}`));
    await scene.clock.settled(kv.txn({ compare: [], success, failure: [] }, call));
  }
  const visited = { inTurn: 0, outside: 0 };
  let place: keyof typeof visited = "outside";
  const run = (_cost: number, work: () => void): boolean => {
    place = "inTurn";
    work();
    place = "outside";
    return true;
  };
  Object.assign(call.request.caller, { flow: { ...call.request.caller.flow, run } });
  const { values } = store.tree;
  const visitKeys = values.visitKeys.bind(values);
  using _spy = vi
    .spyOn(Object.getPrototypeOf(values) as typeof values, "visitKeys")
    .mockImplementation((root, range, visit) =>
      visitKeys(root, range, (...key) => ((visited[place] += 1), visit(...key))),
    );
  expect(await scene.clock.settled(read(services))).toBe(1_000);
  expect(visited.outside).toBeLessThan(200);
  expect(visited.inTurn).toBeGreaterThanOrEqual(1_000);
});
