import { ErrorCode } from "@meridian/wire";
import { expect, test, vi } from "vitest";
import type { Meridian } from "../../src/client.ts";
import { FakeFleet } from "../fakes/fake-fleet.ts";
import { codeOf } from "../fakes/scene.ts";

const path = "/global/list";

/** Lists b and c in two pages. `write` runs between them, in the first `times` attempts. */
async function listed(write: (attempt: number) => object, times: number) {
  const fleet = new FakeFleet();
  const home = fleet.cluster("global");
  for (const name of ["b", "c"]) home.seed(`${path}/${name}`);
  const client = await fleet.client();
  let attempts = 0;
  for (const server of fleet.servers.values()) {
    server.childrenMax = 1;
    server.script = ({ children }) => {
      if (children?.after === "b" && (attempts += 1) <= times) home.apply(0, 0, write(attempts));
      return undefined;
    };
  }
  return await fleet.runtime.until(client.children(path, { withData: true }));
}

const data = Buffer.from("new");
const create = (attempt: number) => ({ create: { path: `${path}/a${attempt}`, data, mode: 1 } });
const set = () => ({ set: { path: `${path}/c`, data, version: -1 } });

test("a list that changes between its pages is read again", async () => {
  expect(await listed(create, 1)).toMatchObject({ names: ["a1", "b", "c"], isMixed: false });
  expect(await listed(set, 1)).toMatchObject({ isMixed: false });
});

test("a list that keeps changing ends, and is marked", async () => {
  expect(await listed(create, Infinity)).toMatchObject({ names: ["a1", "b", "c"], isMixed: true });
  expect(await listed(set, Infinity)).toMatchObject({ names: ["b", "c"], isMixed: true });
});

/** Makes a client's next list a mixed one: it is read after `before`, and lacks one number. */
function mixNext(client: Meridian, number: number, before: () => Promise<unknown>): void {
  vi.spyOn(client, "children").mockImplementationOnce(async (at, options) => {
    await before();
    const list = await client.children(at, options);
    const children = list.children.filter(({ name }) => !name.endsWith(`000${number}`));
    expect(children).toHaveLength(list.children.length - 1);
    return { ...list, children, isMixed: true };
  });
}

test("a lock is not taken on a mixed list, which may lack the holder", async () => {
  const fleet = new FakeFleet();
  const [holder, waiter] = [await fleet.client(), await fleet.client()];
  await fleet.runtime.until(holder.lock(path).acquire());
  mixNext(waiter, 0, () => waiter.create("/global/later"));
  const taking = waiter.lock(path).acquire({ deadlineMs: 2_000 });
  expect(await fleet.runtime.until(codeOf(taking))).toBe("DEADLINE");
});

test("a double barrier does not open on a gap in a mixed list", async () => {
  const fleet = new FakeFleet();
  const client = await fleet.client();
  const arrive = () => client.create(`${path}/other-`, "", { sequential: true });
  mixNext(client, 1, () => arrive().then(arrive));
  const entering = client.doubleBarrier(path, 2).enter({ deadlineMs: 2_000 });
  expect(await fleet.runtime.until(codeOf(entering))).toBe("DEADLINE");
});

test("recipes do not take a withheld child for an empty one", async () => {
  const fleet = new FakeFleet();
  const client = await fleet.client();
  const children = [
    { path: "x-0000000001", stat: { czxid: 1 }, withheld: ErrorCode.PERMISSION_DENIED },
  ];
  for (const server of fleet.servers.values()) {
    server.script = (request) => request.children && { children: { children, stat: {} } };
  }
  const reads = [
    client.counter("/shared/n").get(),
    client.discovery(path).find("web"),
    client.membership(path).members(),
    client.homes(path).list(),
  ];
  const codes = await fleet.runtime.until(Promise.all(reads.map(codeOf)));
  expect(codes).toEqual(reads.map(() => "PERMISSION_DENIED"));
  const holders = await fleet.runtime.until(client.lock(path).holders());
  expect(holders).toMatchObject([{ withheld: "PERMISSION_DENIED" }]);
});

test.each([true, false])("the lists of recipes pass on that isMixed is %s", async (isMixed) => {
  const fleet = new FakeFleet();
  fleet.cluster("global").seed(path);
  const client = await fleet.client();
  const list = await fleet.runtime.until(client.children(path));
  vi.spyOn(client, "children").mockResolvedValue({ ...list, isMixed });
  const locks = [client.lock(path), client.readWriteLock(path), client.semaphore(path, 2)];
  const reads = [
    client.discovery(path).services(),
    client.discovery(path).find("web"),
    client.membership(path).members(),
    client.homes(path).list(),
    client.election(path).candidates(),
    ...locks.flatMap((lock) => [lock.holders(), lock.waiters()]),
  ];
  const lists = await fleet.runtime.until(Promise.all(reads));
  expect(lists.map((it) => it.isMixed === true)).toEqual(reads.map(() => isMixed));
});
