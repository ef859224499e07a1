import { expect, test } from "vitest";
import {
  abilities,
  type Command,
  lackingFor,
  type NodeOperation,
  nullData,
  readableBy,
  type StoreRecord,
  storesPath,
  storesText,
  zonesPath,
} from "../src/index.ts";
import { bytes } from "./support/bytes.ts";

const all = new Set(abilities);
const created: NodeOperation = {
  kind: "create",
  path: "/a",
  data: bytes(""),
  mode: "persistent",
  ttlMs: 0,
  parents: false,
};

function zones(zone: object): NodeOperation {
  const table = [{ prefix: "/", consistency: "strict" }, zone];
  return { kind: "set", path: zonesPath, data: bytes(JSON.stringify(table)), version: -1 };
}

test("a command needs what its newest part needs", () => {
  const open: NodeOperation = { ...created, acl: [] };
  expect(lackingFor({ kind: "multi", operations: [created, open] }, all)).toBe("access");
  expect(lackingFor({ kind: "multi", operations: [created, open] }, new Set())).toBeUndefined();
  expect(lackingFor({ ...created, mode: "value" }, all)).toBe("values");
  expect(lackingFor({ ...created, path: "/meridian/access" }, all)).toBe("access");
  expect(lackingFor({ ...created, path: "/meridian/away" }, all)).toBe("policies");
  expect(lackingFor({ kind: "values", operations: [] }, new Set(["access"]))).toBeUndefined();
});

test("members that know no null data get empty data, and a mark in a new node's list", () => {
  const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 0 };
  const operation = { ...created, data: nullData };
  const read = readableBy({ ...issued, operation }, new Set(["null-data"])).operation;
  expect("data" in read && read.data).not.toBe(nullData);
  expect(read).toMatchObject({ acl: [{ scheme: "world" }, { scheme: "zookeeper" }] });
  expect(readableBy({ ...issued, operation }, new Set(["quotas"])).operation).toBe(operation);
});

test("a zone table needs an ability only for policies that the first release does not know", () => {
  const shared = { prefix: "/shared", consistency: "eventual" };
  expect(lackingFor(zones(shared), all)).toBeUndefined();
  expect(lackingFor(zones({ ...shared, conflict: "siblings" }), all)).toBe("policies");
  expect(lackingFor(zones({ ...shared, edge: "none" }), all)).toBe("policies");
  const late = { prefix: "/late", consistency: "strict", degraded: "provisional" };
  expect(lackingFor(zones(late), all)).toBe("policies");
  const tables = { prefix: "/meridian", consistency: "strict" };
  const apart = [{ prefix: "/", consistency: "regional", home: "eu" }, tables];
  const data = bytes(JSON.stringify(apart));
  const operation = { kind: "set", path: zonesPath, data, version: -1 } as const;
  expect(lackingFor(operation, new Set(["growth"]))).toBe("growth");
});

test("fields that do no harm by their absence are left out, and all else stays", () => {
  const operation = { kind: "multi", operations: [created], isWhole: true } as const;
  const issued = { session: 3, sequence: 1, acknowledged: 0, timeMs: 9, attachment: 2 };
  const command: Command = { ...issued, identities: ["ip:127.0.0.1"], operation };
  expect(readableBy(command, new Set())).toBe(command);
  expect(readableBy(command, all)).toEqual({
    ...issued,
    hasEarlierMerges: true,
    operation: { kind: "multi", operations: [created] },
  });
});

test("only a table of stores with a later setting waits for its ability", () => {
  const lacking = new Set(["store-settings"] as const);
  const store = { name: "s", protocol: "etcd", root: "/s", port: 1 };
  const later = { ...store, autoCompaction: { retentionMs: 1_000 } };
  const needOf = (record: object) =>
    lackingFor(
      { ...created, path: storesPath, data: bytes(storesText([record as StoreRecord])) },
      lacking,
    );
  expect([store, later].map(needOf)).toEqual([undefined, "store-settings"]);
});
