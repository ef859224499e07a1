/** The operator learns of the edits and flags that a node with data does not apply. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { meridian, meridianOk } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

test("fleet diff and the log name edited zones and stores", async () => {
  await using scratch = new Scratch("edited-file");
  const [file, port] = [join(scratch.path, "fleet.yaml"), await claimPorts("servers")];
  const address = `127.0.0.1:${port}`;
  const write = (zone: object, store: object): void => {
    const zones = [
      { prefix: "/", consistency: "regional", home: "eu" },
      { prefix: "/shared", consistency: "eventual", acks: "async", edge: "mirror", ...zone },
    ];
    const stores = { app: { protocol: "etcd", port: port + 1, ...store } };
    const node = { address, certificates: "off", data: join(scratch.path, "data") };
    const doors = { ports: `${port + 1}-${port + 2}` };
    const regions = { eu: { voters: 1 } };
    writeFileSync(
      file,
      JSON.stringify({ platform: "shop", ...node, regions, doors, zones, stores }),
    );
  };
  const diff = async () => (await meridian(["fleet", "diff", file, "--endpoints", address])).stdout;
  const server = ["server", "--fleet", file, "--node", "eu-1"];
  write({}, { watchProgress: "5s" });
  await using first = new RunningCommand(server, {});
  await until(
    "all is applied",
    30_000,
    async () => (await diff()) === "no differences\n" || undefined,
  );

  write({ edge: "none" }, { quota: "1MiB" });
  const told = /zone \/shared: edge is mirror, but .* none.*store app: quotaBytes is 0,/s;
  expect(await diff()).toMatch(told);
  first.signal("SIGKILL");
  await first.ended;
  await using second = new RunningCommand([...server, "--restore", scratch.path], {});
  await until("the log tells", 30_000, () => told.test(second.stderr) || undefined);
  expect(second.stderr).toMatch(/"level":40.*remove --restore/);
  const audit = await meridian(["audit", "--verify", "--endpoints", address]);
  expect(audit).toMatchObject({
    code: 8,
    stderr: expect.stringContaining("may have lost records"),
  });

  const [, remedy = ""] = /`meridian (store set .*)`/.exec(await diff()) ?? [];
  await meridianOk([...remedy.split(" "), "--endpoints", address]);
  expect(await diff()).not.toContain("store app");
  writeFileSync(file, readFileSync(file, "utf8").replace('"shop"', '"staging","reads":"lease"'));
  expect(await meridian(["fleet", "diff", file, "--endpoints", address])).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/the platform is shop.*other values of reads;/s),
  });
});
