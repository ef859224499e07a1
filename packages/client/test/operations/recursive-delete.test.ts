import { expect, test } from "vitest";
import type { Meridian } from "../../src/client.ts";
import { FakeFleet } from "../fakes/fake-fleet.ts";
import { codeOf, isGlobal } from "../fakes/scene.ts";

const top = "/global/old";

/**
 * A platform with the given number of nodes below `/global/old`, some of them three levels deep.
 */
async function scene(count: number): Promise<{ fleet: FakeFleet; client: Meridian }> {
  const fleet = new FakeFleet();
  const global = fleet.cluster("global");
  global.seed("/global/other");
  global.seed(top);
  for (let n = 0; n < count; n += 1) global.seed(`${top}/${n % 7}/${n}`, "x");
  return { fleet, client: await fleet.client() };
}

function left(fleet: FakeFleet): readonly string[] {
  return [...fleet.cluster("global").nodes.keys()].filter((path) => path.startsWith(top));
}

test("a small subtree goes at once, all or nothing", async () => {
  const { fleet, client } = await scene(100);
  fleet.cluster("global").applied.length = 0;
  const { receipt } = await fleet.runtime.until(client.delete(top, { recursive: true }));
  expect(receipt.consistency).toBeDefined();
  expect(left(fleet)).toEqual([]);
  expect(fleet.cluster("global").applied).toHaveLength(1);
  expect(fleet.cluster("global").nodes.has("/global/other")).toBe(true);
});

test("a large subtree goes in portions, the node itself last", async () => {
  const { fleet, client } = await scene(3_000);
  let wasOrphaned = false;
  for (const server of fleet.select(isGlobal)) {
    server.script = () => {
      wasOrphaned ||= left(fleet).length > 0 && !fleet.cluster("global").nodes.has(top);
      return undefined;
    };
  }
  await fleet.runtime.until(client.delete(top, { recursive: true }));
  expect(left(fleet)).toEqual([]);
  expect(wasOrphaned).toBe(false);
});

test("what appears or goes meanwhile is dealt with", async () => {
  const { fleet, client } = await scene(1_000);
  const deleting = client.delete(top, { recursive: true });
  await fleet.runtime.run(30);
  fleet.cluster("global").seed(`${top}/new/one`);
  await fleet.runtime.until(client.delete(`${top}/6/6`).catch(() => undefined));
  await fleet.runtime.until(deleting);
  expect(left(fleet)).toEqual([]);
});

test("another version than the one expected keeps all of it", async () => {
  const { fleet, client } = await scene(500);
  const before = left(fleet).length;
  const deleting = client.delete(top, { recursive: true, version: 7 });
  expect(await fleet.runtime.until(codeOf(deleting))).toBe("BAD_VERSION");
  expect(left(fleet)).toHaveLength(before);
});

test.each([
  ["/", "BAD_PATH"],
  ["/regions", "UNSUPPORTED"],
  ["/global/none", "NO_NODE"],
])("%s is refused before anything is deleted", async (path, code) => {
  const { fleet, client } = await scene(3);
  const nodes = fleet.cluster("global").nodes.size;
  const deleting = client.delete(path, { recursive: true });
  expect(await fleet.runtime.until(codeOf(deleting))).toBe(code);
  expect(fleet.cluster("global").nodes.size).toBe(nodes);
});

test("the accounts that close an etcd root go only after its keys", async () => {
  const { fleet, client } = await scene(1_000);
  const accounts = `${top}/%!accounts`;
  fleet.cluster("global").seed(accounts, "{}");
  let wasOpened = false;
  for (const server of fleet.select(isGlobal)) {
    server.script = () => {
      const paths = left(fleet);
      wasOpened ||= paths.length > 1 && !paths.includes(accounts);
      return undefined;
    };
  }
  await fleet.runtime.until(client.delete(top, { recursive: true }));
  expect([left(fleet), wasOpened]).toEqual([[], false]);
});
