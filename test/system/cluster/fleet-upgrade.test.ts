/** `meridian fleet upgrade` replaces nodes by running the operator's command. */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { connect } from "@meridian/client";
import { expect, test } from "vitest";

import { AcknowledgedWrites } from "../support/acknowledged-writes.ts";
import { until } from "../support/condition.ts";
import { meridian, meridianOk, program } from "../support/program.ts";
import { restartScript } from "../deployment/restart-script.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const names = ["a-1", "a-2", "a-3"];

test("all nodes are replaced, and an upgrade that stopped goes on", async () => {
  await using scratch = new Scratch("fleet");
  const port = await claimPorts("servers");
  const fleet = join(scratch.path, "fleet.yaml");
  const placeOf = (name: string): string => `127.0.0.1:${port + names.indexOf(name)}`;
  const description = {
    platform: "shop",
    address: "127.0.0.1:1",
    data: join(scratch.path, "{node}"),
    certificates: "off",
    regions: { a: { voters: 3 } },
    zones: [{ prefix: "/", consistency: "regional", home: "a" }],
    nodes: Object.fromEntries(names.map((name) => [name, { address: placeOf(name) }])),
  };
  writeFileSync(fleet, JSON.stringify(description));
  const script = join(scratch.path, "replace.sh");
  writeFileSync(script, restartScript);
  const replace = ["sh", script, scratch.path, process.execPath, program].join(" ");
  const environment = { MERIDIAN_ENDPOINTS: names.map(placeOf).join(",") };
  const pidOf = (name: string): string => readFileSync(join(scratch.path, `${name}.pid`), "utf8");
  const upgrade = (command: string) =>
    meridian(["fleet", "upgrade", fleet, "--command", command], { deadlineMs: 300_000 });

  for (const name of names) execFileSync("sh", ["-c", `${replace} ${name}`], { stdio: "ignore" });
  await using client = await until("the fleet serves", 30_000, async () => {
    const found = await connect({ region: "a", endpoints: names.map(placeOf) });
    if (!(await found.exists("/writes")).exists)
      await found.create("/writes", "", { parents: true });
    return found;
  });
  const options = { directory: "/writes/under-upgrade", clients: [client], paceMs: 10 };
  await using load = await AcknowledgedWrites.start(options);

  const before = names.map(pidOf);
  const order = await meridianOk(["fleet", "upgrade", fleet, "--dry-run"]);
  expect(order.trim().split("\n")).toHaveLength(3);
  expect(order).toMatch(/leader: transfers leadership first\)\n$/);
  const [first = "", second = ""] = order.split("\n").map((line) => line.split(" ")[0] ?? "");

  const stopped = await upgrade(`test {node} != ${second} && ${replace} {node}`);
  expect(stopped).toMatchObject({ code: 3 });
  expect(stopped.stderr).toContain(`the command for ${second} exited with 1`);
  const between = pidOf(first);
  expect(between).not.toBe(before[names.indexOf(first)]);

  const finished = await upgrade(`${replace} {node}`);
  expect(finished).toMatchObject({ code: 0, stdout: "3 nodes are upgraded\n" });
  expect(finished.stderr).not.toContain("finalize");
  expect(pidOf(first)).toBe(between);
  for (const [at, name] of names.entries()) expect(pidOf(name)).not.toBe(before[at]);
  const status = await meridian(["status"], { environment });
  expect(status).toMatchObject({ code: 0, stderr: "" });
  await load.stop();
  expect(load.refusals).toEqual([]);
  expect(await load.broken(client)).toEqual({ missing: [], applied: [] });
});
