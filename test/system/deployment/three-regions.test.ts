/** Runs the page on three regions with TLS, and the operating pages that use its platform. */
import { appendFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";

import { readNodeConfig } from "@meridian/server/config";
import { expect, test } from "vitest";
import { parse, stringify } from "yaml";

import { at, block, expectSteps, shell, type } from "./page-reader.ts";
import { exchangesOf, sectionOf } from "./transcript.ts";

const tutorial = "build/three-regions.md";

test("a new user gets three regions with TLS, which survive the loss of one", async () => {
  writeFileSync(at("fleet.yaml"), block(tutorial, "1. Describe the platform"));
  writeFileSync(at("web.mjs"), block(tutorial, "5. Connect an application", "js"));
  await expectSteps(tutorial, "1. Describe the platform", "2. Issue certificates");
  await expectSteps(tutorial, "3. Start the regions", "4. Connect", "5. Connect an application");
  await expectSteps(tutorial, "6. Lose a region");
});

test("the platform takes encryption and tokens at a restart, and keeps its data", async () => {
  await expectSteps(tutorial, "7. Stop");
  await expectSteps("operating/encryption.md", "Turn it on", "Changing the key");
  await expectSteps("operating/tokens.md", "Create a token");
  const settings =
    block("operating/encryption.md", "Turn it on") + block("operating/tokens.md", "Create a token");
  appendFileSync(at("fleet.yaml"), settings.replaceAll("/etc/meridian/", ""));
  await expectSteps(tutorial, "3. Start the regions");
  await type({ command: "meridian get /global/motto", output: ["still here"] });
  await expectSteps("operating/tokens.md", "Use and revoke it");
});

test("the checks of a fleet pass", async () => {
  await expectSteps("operating/production-checklist.md", "Check it");
  await expectSteps("operating/fleet-file.md", "Check the file");
  await expectSteps("operating/upgrading.md", "Steps");
});

test("access rules and revocations shut a client out", async () => {
  await expectSteps("operating/access-rules.md", "Turn them on", "Take them back");
  await expectSteps("operating/revocation.md", "Revoke an owner");
});

test("DNS answers with the caller's region", async ({ skip, onTestFailed }) => {
  const from = shell.output.length;
  onTestFailed(() => console.error(shell.output.slice(from).replaceAll(/^(;;|---).*\n/gm, "")));
  skip((await shell.run("command -v dig")).code !== 0, "needs dig: apt install bind9-dnsutils");
  await expectSteps("operating/names.md", "Try it", "Delegation");
});

test("a region is added and removed", async () => {
  type Maps = Record<"regions" | "nodes", object>;
  const fleet = parse(readFileSync(at("fleet.yaml"), "utf8")) as Maps;
  const added = parse(block("operating/regions.md", "Adding a region")) as Maps;
  for (const key of ["regions", "nodes"] as const) Object.assign(fleet[key], added[key]);
  writeFileSync(at("fleet.yaml"), stringify(fleet));
  await type({ command: "meridian certs key apac.keys", output: [] });
  await expectSteps("operating/regions.md", "Adding a region", "Removing a region");
});

test("each layout is described, and each kind of zone is created", async () => {
  await expectSteps("operating/choosing.md", "Choose a layout", "Choose a zone");
});

test("certificates and their authority are replaced", async () => {
  await expectSteps("operating/certificates.md", "Renewing");
  await expectSteps(tutorial, "7. Stop");
});

test("a mistake in a configuration is refused with its line", async () => {
  writeFileSync(at("local-1.yaml"), block("operating/configuration.md", "Write the file"));
  await expectSteps("operating/configuration.md", "What can go wrong");
});

test("the steps for real machines put every file where the unit and the node look", async () => {
  await type({ command: "mkdir -p machine/etc/systemd/system; cd machine", output: [] });
  await expectSteps(tutorial, "Prepare the files");
  for (const { command } of exchangesOf(sectionOf(tutorial, "Install each node"))) {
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
