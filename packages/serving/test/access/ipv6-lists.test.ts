import { type NodeOperation, type Operation, Tree } from "@meridian/tree";
import { Command } from "@meridian/wire";
import { expect, test } from "vitest";
import { decodeCommand, encodeCommand } from "../../src/index.ts";

const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1 };
const data = new Uint8Array(1);
const create = { kind: "create", data, mode: "persistent", ttlMs: 0, parents: false } as const;
const set: NodeOperation = { kind: "set", path: "/a", data, version: -1 };
const today = (entry: Uint8Array) => entry;
const earlier = (entry: Uint8Array) =>
  Command.encode({ ...Command.decode(entry), parsesIpv6: false });

/** The outcome of a write from fd00::1 to a znode that only `id` may use. */
function outcomeOf(id: string, operation: Operation, written: typeof today): string {
  const tree = new Tree();
  const acl = [{ permissions: 31, scheme: "ip", id }];
  const zones = [{ prefix: "/", consistency: "regional", home: "eu" }];
  const steps: Operation[] = [
    {
      kind: "bootstrap",
      cluster: "eu",
      regions: ["eu"],
      zones: Buffer.from(JSON.stringify(zones)),
    },
    { ...create, path: "/a", acl },
    operation,
  ];
  const results = steps.map((step, at) => {
    const command = { ...issued, identities: ["ip:fd00::1"], operation: step };
    return tree.apply(at + 1, 1, decodeCommand(written(encodeCommand(command)))).result;
  });
  return results.flatMap((result) => (result.kind === "failed" ? result.code : [])).join();
}

test.each<Operation>([
  set,
  { ...create, path: "/a/b" },
  { kind: "set-acl", path: "/a", acl: undefined, version: -1 },
  { kind: "multi", operations: [set] },
])(
  "a $kind compares IPv6 addresses as numbers unless an earlier release logged it",
  (operation) => {
    for (const id of ["fd00::/64", "fd00:0:0:0:0:0:0:1"]) {
      expect(outcomeOf(id, operation, today)).toBe("");
      expect(outcomeOf(id, operation, earlier)).toBe("PERMISSION_DENIED");
    }
    expect(outcomeOf("fd00::1", operation, earlier)).toBe("");
    expect(outcomeOf("fd01::/64", operation, today)).toBe("PERMISSION_DENIED");
  },
);

test("the write of a client without an IPv6 address takes no further byte", () => {
  const command = { ...issued, identities: ["ip:10.0.0.1", "digest:ann:1"], operation: set };
  expect(Buffer.compare(encodeCommand(command), earlier(encodeCommand(command)))).toBe(0);
});
