/** Fleet files from an earlier release still configure the same nodes. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { readNodeConfig } from "@meridian/server/config";
import { expect, test } from "vitest";

import { unpackEarlierFiles } from "../../compatibility/earlier-files.ts";
import { until } from "../support/condition.ts";
import { meridianOk } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

test.for(["fleets/page", "fleets/by-geography"] as const)(
  "the fleet in %s differs only in what a literal address binds",
  async (fleet) => {
    await using scratch = new Scratch("earlier-fleets");
    const cwd = scratch.path;
    // The folder `then` has what the release has rendered from `fleet.yaml`.
    unpackEarlierFiles(fleet, cwd);
    await meridianOk(["fleet", "render", "--to", "now"], { cwd });
    const configs = (folder: string) =>
      readdirSync(join(cwd, folder, "config")).map((name) => {
        // Relative paths are resolved from the file's directory.
        writeFileSync(join(cwd, name), readFileSync(join(cwd, folder, "config", name)));
        return readNodeConfig(join(cwd, name));
      });
    const expected = configs("then").map((config) => {
      const { listen, advertise } = config;
      if (advertise.startsWith("127.")) return { ...config, listen: advertise };
      return /^[\d.]+:/.test(advertise)
        ? { ...config, listen: advertise, listenFallback: listen }
        : config;
    });
    expect(expected.length).toBeGreaterThan(3);
    expect(configs("now")).toEqual(expected);
  },
);

test("a node whose address its machine does not have starts, as behind NAT", async () => {
  await using scratch = new Scratch("fleet-nat");
  const [file, port] = [join(scratch.path, "fleet.yaml"), await claimPorts("servers")];
  const address = `address: "203.0.113.7:${port}"\nlistenFallback: 127.0.0.1:${port}`;
  const rest = "certificates: off\ndata: data\nregions: { eu: { voters: 1 } }";
  writeFileSync(file, `platform: shop\n${address}\n${rest}\n`);
  await using node = new RunningCommand(["server", "--fleet", file, "--node", "eu-1"], {});
  const output = (): string => node.stdout + node.stderr;
  await until("it has started", 30_000, () => output().includes('"started"') || undefined);
  expect(output()).toContain(`listening on 127.0.0.1:${port}`);
});
