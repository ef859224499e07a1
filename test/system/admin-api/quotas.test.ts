/** `quota set` succeeds only if the subtree is bounded as it was asked. */
import { join } from "node:path";

import { expect, test } from "vitest";

import { filesIn } from "../certificates/certificate-files.ts";
import { until } from "../support/condition.ts";
import { meridian } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";
import { startEveryRole } from "./every-role.ts";

test("a quota names the zones that it leaves unbounded, and keeps its other bound", async () => {
  await using scratch = new Scratch("quotas");
  await using platform = await startEveryRole(scratch);
  const environment = { MERIDIAN_CONTEXTS: join(scratch.path, "contexts.json") };
  const run = (line: string) => meridian(line.split(" "), { environment });
  const files = Object.entries(filesIn(platform.certificates, "ann"));
  const flags = files.map(([flag, path]) => `--${flag} ${path}`).join(" ");
  await run(`context add ann --endpoints ${platform.addressOf("a-1")} --region a ${flags}`);
  await until("a healthy platform", 60_000, async () => {
    return (await run("status")).code === 0 || undefined;
  });
  const above = await run("quota set /regions --nodes 100");
  expect([above.code, above.stderr]).toEqual([8, expect.stringContaining("not cover /regions/b")]);
  expect(await run("quota set /regions/{region} --nodes 50")).toMatchObject({ code: 0 });

  const boundsAfter = async (bound: string): Promise<unknown> => {
    const { code, stdout } = await run(`quota set /regions ${bound} -o json`);
    const { quotas } = JSON.parse(stdout) as { quotas: { path: string }[] };
    return [code, quotas.find(({ path }) => path === "/regions")];
  };
  const path = "/regions";
  expect(await boundsAfter("--bytes 4096")).toEqual([0, { path, nodesMax: 100, bytesMax: 4096 }]);
  expect(await boundsAfter("--nodes none")).toEqual([0, { path, bytesMax: 4096 }]);
});
