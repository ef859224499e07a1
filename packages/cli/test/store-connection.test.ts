import { type Encodable, type IStore, Store } from "@meridian/wire";
import { expect, onTestFinished, test, vi } from "vitest";

import { tellCreated } from "../src/fleet/stores.ts";
import { note, print } from "../src/output/print.ts";

vi.mock("../src/output/print.ts");

async function told(store: Encodable<IStore>) {
  onTestFinished(() => void vi.clearAllMocks());
  await tellCreated(Store.decode(Store.encode({ name: "pay", ...store })), { output: "text" });
  return { stdout: vi.mocked(print).mock.calls.join(""), notes: vi.mocked(note).mock.calls.flat() };
}

test("the command to connect names each open door", async () => {
  const { stdout } = await told({ protocol: "etcd", endpoints: ["a:1", "b:1"] });
  expect(stdout).toBe("etcdctl --endpoints a:1,b:1\n");
});

test.each(["etcd", "zookeeper"])("without an open door, %s has no command", async (protocol) => {
  const { stdout, notes } = await told({ protocol });
  expect(stdout).toBe("");
  expect(notes).toContain("no node that responds has an open door for store pay");
});
