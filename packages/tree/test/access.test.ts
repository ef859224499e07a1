import { expect, test } from "vitest";
import { type AccessList, permission, permits } from "../src/index.ts";
import { bytes } from "./support/bytes.ts";
import { Cluster, create, set } from "./support/cluster.ts";

const { read, write, create: creating, delete: deleting, admin } = permission;
const anna = ["digest:anna:1"];
const everything = read + write + creating + deleting + admin;
const annas: AccessList = [{ permissions: everything, scheme: "digest", id: "anna:1" }];
const readable: AccessList = [...annas, { permissions: read, scheme: "world", id: "anyone" }];

/** A node that only Anna may use, with a child that is open to every client. */
function guarded(): Cluster {
  const cluster = new Cluster("us");
  const operation = { ...create("/regions/us/a", "1"), acl: annas };
  expect(cluster.apply(operation).result.kind).toBe("node");
  cluster.apply(create("/regions/us/a/b"), { identities: anna });
  return cluster;
}

function codeOf({ result }: ReturnType<Cluster["apply"]>): string {
  return result.kind === "failed" ? result.code : "";
}

test("a list controls the data, the children and the list itself", () => {
  const cluster = guarded();
  const path = "/regions/us/a";
  const acl = { kind: "set-acl", path, acl: undefined, version: -1 } as const;
  const writes = [
    set(path, "2"),
    create(`${path}/c`),
    { kind: "delete", path: `${path}/b`, version: -1 } as const,
    acl,
  ];
  for (const operation of writes) {
    expect(codeOf(cluster.apply(operation))).toBe("PERMISSION_DENIED");
    expect(codeOf(cluster.apply(operation, { identities: ["digest:bert:2"] }))).toBe(
      "PERMISSION_DENIED",
    );
  }
  // The parent's ACL controls the node's deletion, and the child has no ACL of its own.
  expect(codeOf(cluster.apply(set(`${path}/b`, "2")))).toBe("");
  for (const operation of writes) {
    expect(codeOf(cluster.apply(operation, { identities: anna }))).toBe("");
  }
  expect(codeOf(cluster.apply(set(path, "3")))).toBe("");
});

test("a new list raises only aversion, which is the version it is compared with", () => {
  const cluster = guarded();
  const path = "/regions/us/a";
  const before = cluster.tree.stat(path);
  const change = { kind: "set-acl", path, acl: readable, version: 0 } as const;
  const applied = cluster.apply(change, { identities: anna });
  expect(applied.result).toEqual({ kind: "node", path, stat: { ...before, aversion: 1 } });
  expect(applied.transactions[0]?.changes).toMatchObject([
    { kind: "changed", path, acl: readable },
  ]);
  expect(codeOf(cluster.apply(change, { identities: anna }))).toBe("BAD_VERSION");
  expect(cluster.tree.accessOf(path)).toEqual(readable);
});

test("a multi that fails later leaves a list unchanged", () => {
  const cluster = guarded();
  const check = { kind: "check", path: "/regions/us/a", version: 0 } as const;
  const made = { ...create("/regions/us/c"), acl: annas };
  expect(codeOf(cluster.multi([made, check]))).toBe("PERMISSION_DENIED");
  expect(cluster.tree.stat("/regions/us/c")).toBeUndefined();
  expect(codeOf(cluster.multi([made, check], { identities: anna }))).toBe("");
});

test("eventual zones have no lists", () => {
  const cluster = new Cluster("us");
  const operation = { ...create("/shared/a"), acl: annas };
  expect(codeOf(cluster.apply(operation))).toBe("UNSUPPORTED");
  cluster.apply({ ...operation, acl: undefined, data: bytes("") });
  const change = { kind: "set-acl", path: "/shared/a", acl: annas, version: -1 } as const;
  expect(codeOf(cluster.apply(change))).toBe("UNSUPPORTED");
});

test("identities match by scheme, and addresses also by network", () => {
  const list = (scheme: string, id: string): AccessList => [{ permissions: read, scheme, id }];
  expect(permits(undefined, admin, [])).toBe(true);
  expect(permits([], read, ["ip:10.1.2.3"])).toBe(false);
  expect(permits(list("world", "anyone"), read, [])).toBe(true);
  expect(permits(list("world", "anyone"), write, [])).toBe(false);
  expect(permits(list("ip", "10.0.0.0/8"), read, ["ip:10.255.0.1"])).toBe(true);
  expect(permits(list("ip", "10.0.0.0/8"), read, ["ip:11.0.0.1"])).toBe(false);
  expect(permits(list("ip", "0.0.0.0/0"), read, ["ip:11.0.0.1"])).toBe(true);
  expect(permits(list("ip", "::1"), read, ["ip:::1"])).toBe(true);
  expect(permits(list("digest", "anna:1"), read, ["x509:anna:1"])).toBe(false);
  expect(permits(list("digest", "anna:1"), admin, ["super:operator"])).toBe(true);
});

test.each([
  ["0:0:0:0:0:0:0:1", "::1", true],
  ["FD00::0A", "fd00::a", true],
  ["fd00::/64", "fd00::1:2:3:4", true],
  ["fd00::/64", "fd00:0:0:1::", false],
  ["fd00::/7", "fc00::1", true],
  ["fd00::1/128", "fd00::2", false],
  ["64:ff9b::10.0.0.1", "64:ff9b::a00:1", true],
  ["fe80::/10", "fe80::1%br-lan", true],
  ["fe80:0::1%br-lan", "fe80::1%br-lan", true],
  ["fe80:0::1%eth0", "fe80::1%eth1", false],
  ["::/0", "::1", true],
  ["::/0", "10.0.0.1", false],
  ["0.0.0.0/0", "::1", false],
  ["::/129", "::1", false],
  ["::/", "::1", false],
  ["::/0/0", "::1", false],
  ["1::2::3/0", "::1", false],
])("ip:%s matches the client at %s: %s", (id, address, isMatch) => {
  const list = [{ permissions: read, scheme: "ip", id }];
  expect(permits(list, read, [`ip:${address}`])).toBe(isMatch);
});

test.each([
  ["010.0.0.0/8", "10.0.0.1"],
  ["10.../8", "10.0.0.1"],
  ["10.0.0.0/", "11.0.0.1"],
  ["10.0.0.1/33", "10.0.0.1"],
  ["10.0.0.0/8/9", "10.0.0.1"],
  ["::1/200", "::1"],
])("ip:%s, which the SDK can store, matches %s in every release", (id, address) => {
  expect(permits([{ permissions: read, scheme: "ip", id }], read, [`ip:${address}`])).toBe(true);
});
