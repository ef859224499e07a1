/** Types the way "Build for several regions", page by page, as a reader with the package does. */
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { readNodeConfig } from "@meridian/server/config";
import { expect, onTestFinished, test } from "vitest";

import { Platform } from "../support/platform.ts";
import { program, root } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";
import { quickNpx } from "../tour-steps.ts";
import { at, block, expectSteps, shell, type } from "./page-reader.ts";
import { blocksOf, exchangesOf, sectionOf } from "./transcript.ts";

const first = "build/README.md";
const shop = "build/shop.md";
const deployment = "build/three-regions.md";
const opening = "build/open-the-shop.md";

test("each page ends with a link to the next, in the order that the first one lists", () => {
  const later = [shop, deployment, opening].map((page) => page.replace("build/", ""));
  const listed = [...sectionOf(first).matchAll(/^\d\. \[.*?\]\((.*?)\)/gm)];
  expect(listed.map(([, page]) => page)).toEqual(later);
  const nextOf = (page: string) => /\nNext: \[.*\]\((.*)\)\.\n$/.exec(sectionOf(page))?.[1];
  expect([first, shop, deployment].map(nextOf)).toEqual(later);
});

test("the shop's page quotes its code", () => {
  const flush = (text: string): string => text.replaceAll(/^ +/gm, "");
  const code = flush(readFileSync(join(root, "deploy/examples/shop.mjs"), "utf8"));
  const quoted = blocksOf(sectionOf(shop), "js");
  expect(quoted).not.toEqual([]);
  for (const text of quoted) expect(code).toContain(flush(text));
});

test("on seven local regions, the shop takes orders in one that is cut off", async () => {
  await using scratch = new Scratch("way");
  await using platform = await Platform.start(scratch);
  mkdirSync(at("node_modules/.bin"));
  symlinkSync(program, at("node_modules/.bin/meridian"));
  // `installed.test.ts` installs the package, and this test's platform has other ports.
  const [, copy] = exchangesOf(sectionOf(first, "Start seven regions"));
  expect.assert(copy !== undefined);
  await type(copy);
  await shell.run(`${quickNpx}; export MERIDIAN_TOPOLOGY=${join(platform.data, "topology.yaml")}`);
  // The later pages would wait for this platform for ever.
  onTestFinished(async () => {
    await shell.run("unset MERIDIAN_TOPOLOGY");
  });
  const connection = at("deploy/examples/platform.mjs");
  const [endpoint = ""] = platform.endpoints["regional"]?.["us-west"] ?? [];
  writeFileSync(connection, readFileSync(connection, "utf8").replace("127.0.0.1:7411", endpoint));

  await expectSteps(first, "Write three kinds of data", "Choose how fresh a read is");
  await expectSteps(first, "Lose a region", "Cut a region off");
  // The reader takes longer to turn the page than apac takes to reconnect.
  await platform.untilWhole(60_000);
  const [day] = exchangesOf(sectionOf(shop, "Run it"));
  expect.assert(day !== undefined);
  const { output, code } = await shell.run(day.command, 180_000);
  expect(output.trimEnd().split("\n").slice(0, -1)).toEqual(day.output);
  expect(code).toBe(0);
});

test("a new user gets three regions with TLS, which survive the loss of one", async () => {
  writeFileSync(at("fleet.yaml"), block(deployment, "1. Describe the platform"));
  writeFileSync(at("web.mjs"), block(deployment, "5. Connect an application", "js"));
  await expectSteps(deployment, "1. Describe the platform", "2. Issue certificates");
  await expectSteps(deployment, "3. Start the regions", "4. Connect", "5. Connect an application");
  await expectSteps(deployment, "6. Lose a region");
});

test("the shop runs on that platform, and ships the orders of a cut-off region later", async () => {
  writeFileSync(at("shop.env"), block(opening, "Start a server in each region", "ini"));
  await expectSteps(opening, "Start a server in each region", "Sell a teapot");
  await expectSteps(opening, "Cut a region off", "Stop the trial");
});

test("the steps for real machines put every file where the unit and the node look", async () => {
  await type({ command: "mkdir -p machine/etc/systemd/system; cd machine", output: [] });
  await expectSteps(deployment, "Prepare the files");
  for (const { command } of exchangesOf(sectionOf(deployment, "Install each node"))) {
    if (/useradd|systemctl/.test(command)) continue;
    const own = command.replace(/^sudo |-o meridian /g, "").replaceAll(" /etc/", " etc/");
    await type({ command: own, output: [] });
  }
  const unit = readFileSync(at("machine/etc/systemd/system/meridian@.service"), "utf8");
  const [, config = ""] = /--config (\S+)/.exec(unit) ?? [];
  const { tls } = readNodeConfig(at(`machine${config.replace("%i", "eu-west-1")}`));
  if (typeof tls !== "object") throw new Error("the node has no certificates");
  const files = [tls.authority, tls.certificate, tls.key];
  expect(files.filter((file) => !existsSync(at(`machine${file}`)))).toEqual([]);
});
