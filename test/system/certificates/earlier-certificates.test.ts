/** Certificates that an earlier release issued work unchanged, and can be revoked. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { connect } from "@meridian/client";
import { expect, test } from "vitest";

import { unpackEarlierFiles } from "../../compatibility/earlier-files.ts";
import { until } from "../support/condition.ts";
import { meridian, meridianOk } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { tlsIn } from "./certificate-files.ts";

test("nodes, admins and clients keep their certificates, roles and contexts", async () => {
  await using scratch = new Scratch("earlier-certificates");
  const [cwd, port] = [scratch.path, await claimPorts("servers")];
  const [address, second] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`];
  unpackEarlierFiles("certificates", cwd);
  for (const name of ["fleet.yaml", "meridian/contexts.json"]) {
    const text = readFileSync(join(cwd, name), "utf8").replaceAll("/FOLDER", cwd);
    const placed = text.replaceAll("127.0.0.1:7400", address).replaceAll("127.0.0.1:7401", second);
    writeFileSync(join(cwd, name), placed);
  }
  const environment = { HOME: cwd, XDG_CONFIG_HOME: cwd };

  const file = join(cwd, "fleet.yaml");
  await using _nodes = new RunningCommand(["server", "--fleet", file, "--region", "eu"], {});
  const tls = tlsIn(join(cwd, "certificates"), "web");
  await until("both nodes commit a client's write", 60_000, async () => {
    await using client = await connect({ endpoints: [address], region: "eu", tls });
    return await client.set("/regions/eu", "up");
  });
  const options = { cwd, environment };
  const read = () => meridian(["get", "/regions/eu", "--context", "web"], options);
  expect(await read()).toMatchObject({ code: 0, stdout: expect.stringContaining("up") });
  const byClient = await meridian(["certs", "revoke", "ann", "--context", "web"], options);
  expect(byClient.stderr).toContain("PERMISSION_DENIED");

  await meridianOk(["certs", "revoke", "web", "--context", "ann"], options);
  await until("the client is rejected", 30_000, async () => {
    return (await read()).stderr.includes("is revoked") || undefined;
  });
});
