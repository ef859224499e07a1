/** A restore of all clusters must not let in a caller that was shut out after the backup. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { meridian, meridianOk } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const [tier, region] = ["eu-global-1", "eu-1"];

/** A global tier and a region with TLS, and a context for the admin `ops` and for two clients. */
async function securedFleet(cwd: string) {
  const port = await claimPorts("servers");
  const ofTier = { node: tier, region: "eu", role: "global-voter", group: "primary" };
  const ofRegion = { node: region, region: "eu", role: "regional-voter" };
  const global = [{ ...ofTier, address: `127.0.0.1:${port}` }];
  const eu = [{ ...ofRegion, address: `127.0.0.1:${port + 1}` }];
  const place = { cwd, environment: { MERIDIAN_CONTEXTS: join(cwd, "contexts.json") } };
  const must = (words: string) => meridianOk(words.split(" "), place);
  await must("certs init --platform shop");
  for (const { address, ...own } of [...global, ...eu]) {
    const { node } = own;
    await must(`certs issue ${node} --role node --region eu --host 127.0.0.1`);
    const files = { certificate: `certificates/${node}.pem`, key: `certificates/${node}.key` };
    const tls = { authority: "certificates/ca.pem", ...files };
    const clusters = { cluster: [{ ...own, address }], global, regions: { eu } };
    const config = { ...own, ...clusters, listen: address, data: `data/${node}`, tls };
    writeFileSync(join(cwd, `${node}.yaml`), JSON.stringify(config));
  }
  for (const [name, role] of Object.entries({ ops: "admin", web: "client", gone: "client" })) {
    await must(`certs issue ${name} --role ${role}`);
    const files = `--certificate certificates/${name}.pem --key certificates/${name}.key`;
    const tls = `--authority certificates/ca.pem ${files}`;
    await must(`context add ${name} --endpoints 127.0.0.1:${port + 1} ${tls}`);
  }
  return {
    as: (name: string, words: string) => meridian([...words.split(" "), "--context", name], place),
    soon: (name: string, words: string) =>
      until(words, 60_000, () => must(`${words} --context ${name}`)),
    start: (node: string, ...flags: string[]) =>
      new RunningCommand(["server", "--config", `${node}.yaml`, ...flags], {}, cwd),
    lose: async (node: string, server: RunningCommand): Promise<void> => {
      server.signal("SIGKILL");
      await server.ended;
      rmSync(join(cwd, "data", node), { recursive: true });
    },
  };
}

test("only admins are served until one confirms, unless a region has survived", async () => {
  await using scratch = new Scratch("restored-access");
  const { as, soon, start, lose } = await securedFleet(scratch.path);
  const restore = ["--restore", "backups/{region}"];
  const read = "get /regions/eu/key";
  await using firstTier = start(tier);
  await using firstRegion = start(region);
  await soon("ops", "put /regions/eu/key secret");
  await soon("ops", "backup create --to backups/{region}");
  await soon("ops", "certs revoke gone");
  await Promise.all([lose(tier, firstTier), lose(region, firstRegion)]);

  await using secondRegion = start(region, ...restore);
  await using secondTier = start(tier, ...restore);
  expect(await soon("ops", read)).toContain("secret");
  await soon("ops", "get /meridian/unconfirmed-restore --consistency strict");
  const held = { code: 6, stderr: expect.stringContaining("only admins are served") };
  for (const words of [read, "access confirm", "put /other 1"])
    expect(await as("gone", words)).toMatchObject(held);
  await until("status names the remedy", 30_000, async () => {
    const { code, stderr } = await as("ops", "status");
    return (code === 8 && stderr.includes("only admins are served")) || undefined;
  });
  await soon("ops", "certs revoke gone");
  await soon("ops", "access confirm");
  expect(await soon("web", read)).toContain("secret");
  expect((await as("gone", read)).code).toBe(6);

  // The cluster that survives has the present revocations, and the other one gets them.
  const again = [...restore, "--incarnation", "3"];
  await lose(region, secondRegion);
  await using _region = start(region, ...again);
  await soon("web", read);
  expect((await as("gone", read)).code).toBe(6);
  await lose(tier, secondTier);
  await using _tier = start(tier, ...again, "--without", "eu");
  await soon("web", "put /other 1");
  expect((await as("gone", "put /other 2")).code).toBe(6);
}, 240_000);
