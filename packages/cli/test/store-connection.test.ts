import { type Encodable, type IStore, Store } from "@meridian/wire";
import { expect, onTestFinished, test, vi } from "vitest";

import { tellCreated } from "../src/fleet/stores.ts";

/** Spies on the streams: test files share their modules, so a module's mock may come too late. */
async function told(store: Encodable<IStore>) {
  const written = { stdout: "", stderr: "" };
  for (const stream of ["stdout", "stderr"] as const) {
    const spy = vi.spyOn(process[stream], "write").mockImplementation((text, done: unknown) => {
      written[stream] += String(text);
      if (typeof done === "function") (done as () => void)();
      return true;
    });
    onTestFinished(() => spy.mockRestore());
  }
  await tellCreated(Store.decode(Store.encode({ name: "pay", ...store })), { output: "text" });
  return written;
}

test("the command to connect names each open door", async () => {
  const { stdout } = await told({ protocol: "etcd", endpoints: ["a:1", "b:1"] });
  expect(stdout).toBe("etcdctl --endpoints a:1,b:1\n");
});

test.each(["etcd", "zookeeper"])("without an open door, %s has no command", async (protocol) => {
  const { stdout, stderr } = await told({ protocol });
  expect(stdout).toBe("");
  expect(stderr).toContain(": no node that responds has an open door for store pay\n");
});
