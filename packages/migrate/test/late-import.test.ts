import { type Meridian, MeridianError, type ReadOptions } from "@meridian/client";
import { parseSource } from "@meridian/connectors/address";
import { migrationRecordPath } from "@meridian/tree";
import { expect, test } from "vitest";

import { refuseLateImport } from "../src/late-import.ts";

const records = new Map<string, object>([
  [migrationRecordPath("/r/etcd"), { source: "etcd://old:2379/app/", cutOverMs: 1 }],
  [migrationRecordPath("/r/app"), { source: "zookeeper://old:2181/app", cutOverMs: 1 }],
  [migrationRecordPath("/r/followed"), { source: "etcd://old:2379" }],
]);

const denied = new Set([
  migrationRecordPath("/tenants"),
  migrationRecordPath("/tenants/closed/app"),
]);

const meridian = {
  get(path: string) {
    const code = path.startsWith("/eventual") ? "UNSUPPORTED" : "NO_NODE";
    if (denied.has(path)) return Promise.reject(new MeridianError("PERMISSION_DENIED", path));
    const text = "etcd://old:2379/app/\nzookeeper://standby:2181/s";
    if (path === "/r/backed/%!backends") return Promise.resolve({ text, stat: { mtimeMs: 1 } });
    if (!records.has(path)) return Promise.reject(new MeridianError(code, path));
    return Promise.resolve({ text: JSON.stringify(records.get(path)), stat: {} });
  },
} as unknown as Meridian;

function importing(address: string, to: string): Promise<readonly string[]> {
  return refuseLateImport(meridian, parseSource(address), to, [{ path: `${to}/app/key` }]);
}

test.each([
  ["etcd://old:2379/app/", "/r/etcd"],
  ["etcd://another-member:2379", "/r/etcd"],
  ["zookeeper://old:2181/app/part", "/r/app/part"],
  ["zookeeper://old:2181", "/r"],
  ["etcd://old:2379", "/r/backed"],
  ["zookeeper://standby:2181/s/part", "/r/backed/part"],
])("%s is not imported to %s, whose data was cut over", async (address, to) => {
  await expect(importing(address, to)).rejects.toMatchObject({ code: "CONFLICT" });
});

test.each([
  ["etcd://old:2379/other/", "/r/etcd"],
  ["etcd://old:2379", "/r/followed"],
  ["etcd://old:2379/other/", "/r/backed"],
  ["etcd://old:2379", "/r/app/etcd"],
  ["etcd://old:2379", "/eventual"],
  ["zookeeper://other:2181", "/r/app/other"],
])("%s is imported to %s, which no cutover concerns", async (address, to) => {
  await expect(importing(address, to)).resolves.toEqual([]);
});

test.each([
  ["etcd://old:2379", "/tenants"],
  ["zookeeper://old:2181", "/tenants/closed"],
])("%s is not imported to %s, where the caller cannot check for a cutover", async (address, to) => {
  await expect(importing(address, to)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
});

test.each([
  ["etcd://old:2379/app/", "/r/etcd"],
  ["zookeeper://old:2181/app/part", "/r/app/part"],
  ["zookeeper://old:2181", "/r"],
])("%s is not imported to %s while the mirror lacks the cutover", async (address, to) => {
  // As in the SDK, a client that has heard from the owner sees no older state afterwards.
  let hasHeard = false;
  const lagging = {
    async get(path: string, { consistency }: ReadOptions) {
      const isCurrent = hasHeard || consistency === "strict";
      await Promise.resolve();
      hasHeard ||= isCurrent;
      if (!isCurrent) throw new MeridianError("NO_NODE", path);
      return await meridian.get(path);
    },
  } as unknown as Meridian;
  const nodes = [{ path: `${to}/app/key` }];
  const checked = refuseLateImport(lagging, parseSource(address), to, nodes);
  await expect(checked).rejects.toMatchObject({ code: "CONFLICT" });
});

test("ancestors that the caller may not read are reported as unchecked", async () => {
  await expect(importing("zookeeper://old:2181", "/tenants/open")).resolves.toEqual(["/tenants"]);
});
