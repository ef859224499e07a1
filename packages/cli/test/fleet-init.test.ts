import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { weaknesses } from "@meridian/fleet/deployment";
import { type Fleet, nodeConfig, readFleet } from "@meridian/fleet/file";
import { expect, onTestFinished, test, vi } from "vitest";

import { init, type InitChoice } from "../src/deployment/init.ts";

test("a fleet file that would have mistakes is not written", () => {
  const file = join(mkdtempSync(join(tmpdir(), "fleet-")), "fleet.yaml");
  expect(() => init(file, { platform: "shop", region: ["EU-West"] })).toThrow("was not written");
  expect(existsSync(file)).toBe(false);
  const said = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => said.mockRestore());
  init(file, { platform: "shop", region: ["eu-west, us-east"] });
  expect(said).toHaveBeenCalledWith(expect.stringContaining(`${file} written`));
  expect(readFleet(file).document.regions).toHaveProperty("us-east");
  rmSync(dirname(file), { recursive: true });
});

test("--hosts gives each node its machine", () => {
  const { nodes } = written({ hosts: "10.0.0.1, b.example.net,fd00::3" });
  expect(nodes.map(({ name, address }) => `${name} ${address}`)).toEqual([
    "eu-west-1 10.0.0.1:7400",
    "eu-west-2 b.example.net:7400",
    "eu-west-3 [fd00::3]:7400",
  ]);
});

test.each([
  ["a,b", "a different host for each of eu-west-1, eu-west-2, eu-west-3"],
  ["a,b,c,d", "a different host for each"],
  ["a,b,a", "a different host for each"],
  ["a:7400,b,c", 'without a port, found "a:7400"'],
  ["{node},b,c", 'found "{node}"'],
])("--hosts %s is refused", (hosts, message) => {
  expect(() => written({ hosts })).toThrow(message);
});

test.each<Partial<InitChoice>>([
  {},
  { layout: "small", region: ["a,b,c"] },
  { layout: "regional", region: ["a,b,c"] },
])("the nodes of a trial share no port, and stay beside the file: %j", (choice) => {
  const fleet = written({ ...choice, trial: true });
  expect(weaknesses(fleet)).toEqual([]);
  for (const [at, { name }] of fleet.nodes.entries()) {
    expect(nodeConfig(fleet, name)).toMatchObject({
      listen: `127.0.0.${at + 1}:7400`,
      metrics: { listen: `127.0.0.${at + 1}:9400` },
      data: join(dirname(fleet.file), "data", name),
      tls: { authority: join(dirname(fleet.file), "certificates/ca.pem") },
    });
  }
});

/** Runs `fleet init` in a new directory, and reads its file. */
function written(choice: Partial<InitChoice>): Fleet {
  const folder = mkdtempSync(join(tmpdir(), "fleet-"));
  const said = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => {
    said.mockRestore();
    rmSync(folder, { recursive: true });
  });
  init(join(folder, "fleet.yaml"), { platform: "shop", layout: "regional", ...choice });
  return readFleet(join(folder, "fleet.yaml"));
}
