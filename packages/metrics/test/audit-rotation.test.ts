import type * as files from "node:fs/promises";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AuditTrail } from "@meridian/metrics";
import { expect, onTestFinished, test, vi } from "vitest";

const slowDisk = vi.hoisted(() => ({ beforeRead: (_path: string) => Promise.resolve() }));

vi.mock("node:fs/promises", async (original) => {
  const real = await original<typeof files>();
  const readFile = async (path: string) => {
    await slowDisk.beforeRead(path);
    return await real.readFile(path, "utf8");
  };
  return { ...real, readFile };
});

test("a rotation during a read hides no record", async () => {
  const folder = await mkdtemp(join(tmpdir(), "audit-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, "audit.jsonl");
  const onFailure = vi.fn<(error: Error) => void>();
  const trail = new AuditTrail({ node: "a", file, wallMs: () => 0, onFailure });
  const act = { who: [], from: "", action: "set", isRefused: false, cluster: "global", index: 1 };
  trail.record({ ...act, path: "/first" });
  trail.record({ ...act, path: "/".padEnd(5 << 20, "x") });
  slowDisk.beforeRead = async (path) => {
    if (path !== file) return;
    await sleep(50);
    trail.record({ ...act, path: "/rotates" });
    await sleep(50);
  };
  const { records } = await trail.list({ after: 0, limit: 1, newest: false });
  await trail.settled();
  expect(records).toEqual([expect.stringContaining("/first")]);
  expect(onFailure).not.toHaveBeenCalled();
});
