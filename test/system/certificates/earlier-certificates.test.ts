/** Certificates that an earlier release issued work unchanged, and can be revoked. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { connect } from "@meridian/client";
import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { meridian, meridianOk } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { tlsIn } from "./certificate-files.ts";

const release = "da7fc5aa";

test("nodes, admins and clients keep their certificates, roles and contexts", async ({ skip }) => {
  skip(!hasEarlierRelease(release), `needs commit ${release} in the repository's history`);
  await using scratch = new Scratch("earlier-certificates");
  const [cwd, port] = [scratch.path, await claimPorts("servers")];
  const [address, second] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`];
  const fleet = {
    platform: "shop",
    address,
    data: "data/{node}",
    certificates: "certificates",
    regions: { eu: { voters: 2 } },
    nodes: { "eu-2": { address: second } },
  };
  writeFileSync(join(cwd, "fleet.yaml"), JSON.stringify(fleet));
  const environment = { HOME: cwd, XDG_CONFIG_HOME: cwd };
  const earlier = join(earlierRelease(release), "packages/cli/bin/meridian.js");
  const contextOf = (name: string): string =>
    `context add ${name} --endpoints ${address} --region eu --authority certificates/ca.pem ` +
    `--certificate certificates/${name}.pem --key certificates/${name}.key`;
  for (const line of [
    "certs init --platform shop",
    "certs issue --fleet fleet.yaml",
    "certs issue ann --role admin",
    "certs issue web",
    contextOf("ann"),
    contextOf("web"),
  ]) {
    const options = { cwd, env: environment, stdio: "pipe" } as const;
    execFileSync(process.execPath, [earlier, ...line.split(" ")], options);
  }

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
