import { type AdminHandlers, serve } from "@meridian/transport";
import { MeridianError } from "@meridian/wire";
import { expect, onTestFinished, test, vi } from "vitest";

import { main } from "../src/main.ts";
import { collectOutput } from "./support/printed.ts";

const [key, currentKey] = ["a1".repeat(8), "b2".repeat(8)];
const answers = {
  retired: { retireKey: () => ({ standing: "retired", currentKey }) },
  absent: { retireKey: () => ({ standing: "absent" }) },
  current: { retireKey: () => ({ standing: "current", currentKey: key }) },
  "full disk": { retireKey: () => Promise.reject(new MeridianError("CHANGE_EARLY", "no room")) },
} satisfies Record<string, Partial<AdminHandlers>>;

test.each([
  ["absent", false, 0],
  ["current", true, 5],
  ["full disk", null, 8],
] as const)("a key is retired only if every member says so: %s", async (other, needed, code) => {
  const written = collectOutput(() => undefined);
  const nodes: { node: string; role: string; address: string; cluster: string }[] = [];
  for (const node of ["retired", other] as const) {
    const admin = {
      status: () => ({}),
      topology: () => ({ nodes }),
      transferLeadership: () => ({}),
    };
    const server = await serve({ listen: "127.0.0.1:0", admin: { ...admin, ...answers[node] } });
    onTestFinished(() => server.close());
    nodes.push({ node, role: "regional-voter", address: server.address, cluster: "us-west" });
  }
  onTestFinished(() => {
    vi.restoreAllMocks();
    process.exitCode = undefined;
  });
  await main(["certs", "retire-key", key, "--endpoints", nodes[0]!.address, "-o", "json"]);
  expect(process.exitCode).toBe(code);
  expect(JSON.parse(written.out)).toMatchObject({
    retired: code === 0,
    nodes: expect.arrayContaining([
      expect.objectContaining({ node: "retired", needed: false }),
      expect.objectContaining({ node: other, needed }),
    ]),
  });
});
