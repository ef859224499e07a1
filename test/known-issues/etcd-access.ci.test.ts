/** The access checks of the etcd door. */
import { EtcdService, nodeOf } from "@meridian/doors/simulation";
import { Scene } from "@meridian/replica/harness";
import { type Operation, storesPath } from "@meridian/tree";
import { expect, test, vi } from "vitest";
import { EtcdClient } from "../simulator/doors/etcd-client.ts";
import { expectKnownIssue } from "./known-issue.ts";

const root = "/global/b";

async function oneNode() {
  const plan = { cluster: "global", voters: 1 };
  const scene = new Scene(1, [plan]);
  const member = await (await scene.group(plan)).led();
  /** Connects a tenant to a door of the node's file, which belongs to no store. */
  const tenantAt = (doorRoot: string) => {
    const node = { ...nodeOf(member), clock: member.clock, random: scene.random };
    const parts = { ...node, root: doorRoot, progressMs: 600_000 };
    const client = new EtcdClient(new EtcdService(parts, parts).handlers, false);
    return (method: string, request: object) => scene.clock.settled(client.call(method, request));
  };
  /** Creates a znode with the rights of a server. */
  const create = async (path: string, text: string, more: object = {}): Promise<void> => {
    const fields = { path, data: Buffer.from(text), mode: "persistent", ttlMs: 0, parents: true };
    const operation = { kind: "create", ...fields, ...more } as Operation;
    const write = { operation, identities: ["super:node"], region: "" };
    await scene.clock.settled(
      new Promise((resolve) => member.sessions.pipeline.writes.propose(write, Infinity, resolve)),
    );
    expect(member.tree.stat(path)).toBeDefined();
  };
  return { tree: member.tree, tenantAt, create };
}

test("a private store is closed at a configured door with the same root", async () => {
  const { tenantAt, create } = await oneNode();
  const store = { id: "b", name: "b", protocol: "etcd", root, port: 1, state: "serving" };
  await create(`${root}/password`, "of team B");
  await create(storesPath, JSON.stringify([{ ...store, allow: ["team-b"] }]));
  const read = (doorRoot: string, key: string): Promise<string> =>
    tenantAt(doorRoot)("KV/Range", { key: Buffer.from(key) }).then(
      ({ kvs }) => String(kvs[0]?.value),
      ({ message }: Error) => message,
    );
  const refusal = await read("/global", "/b/password");
  expect(refusal).toContain("permission denied");
  expectKnownIssue("A configured door opens a private store", await read(root, "/password"), {
    right: refusal,
    wrong: "of team B",
  });
});

test("an ACL on one key does not make a range of one key visit all keys at once", async () => {
  const { tree, tenantAt, create } = await oneNode();
  const call = tenantAt(root);
  // A range itself counts up to 10,000 keys in one step.
  const keyCount = 11_000;
  for (let first = 0; first < keyCount; first += 100) {
    const success = Array.from({ length: 100 }, (_, at) => {
      return { request_put: { key: Buffer.from(`/pods/${first + at}`), value: Buffer.of(1) } };
    });
    await call("KV/Txn", { success });
  }
  const visitKeys = tree.values.visitKeys.bind(tree.values);
  let longestWalk = 0;
  vi.spyOn(tree.values, "visitKeys").mockImplementation((at, range, visit, ...rest) => {
    let visited = 0;
    const counted: typeof visit = (...found) => {
      visited += 1;
      longestWalk = Math.max(longestWalk, visited);
      return visit(...found);
    };
    return visitKeys(at, range, counted, ...rest);
  });
  const visitsAll = async (): Promise<boolean> => {
    longestWalk = 0;
    const page = { key: Buffer.from("/pods/"), range_end: Buffer.from("/pods0"), limit: 1 };
    expect((await call("KV/Range", page)).kvs).toHaveLength(1);
    return longestWalk >= keyCount;
  };
  expect(await visitsAll()).toBe(false);
  const acl = [{ scheme: "world", id: "anyone", permissions: 1 }];
  await create(`${root}/pods/read-only`, "1", { acl });
  expectKnownIssue("An ACL inside an etcd store can stall a node", await visitsAll(), {
    right: false,
    wrong: true,
  });
});
