import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLog } from "@meridian/serving";
import type { Services } from "@meridian/transport";
import { expect, onTestFinished, test } from "vitest";
import { withUnpurged } from "../src/data/set-aside.ts";

test("under a residency, the status names the folders that were set aside", async () => {
  const directory = await mkdtemp(join(tmpdir(), "set-aside-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  for (const name of ["abandoned-1", "damaged", "table"]) await mkdir(join(directory, name));
  let isRestricted = true;
  const services = { admin: { status: () => ({}) } } as unknown as Services;
  const { admin } = withUnpurged(services, directory, () => isRestricted, silentLog);
  const named = async () => (await admin?.status({} as never))?.unpurged;
  await expect.poll(named, { timeout: 10_000 }).toEqual(["abandoned-1", "damaged"]);
  await rm(join(directory, "damaged"), { recursive: true });
  await expect.poll(named, { timeout: 10_000 }).toEqual(["abandoned-1"]);
  isRestricted = false;
  expect(await named()).toBeUndefined();
});
