/** Runs the operating pages that use the platform of the page on three regions with TLS. */
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";

import { test } from "vitest";
import { parse, stringify } from "yaml";

import { at, block, expectSteps, shell, type } from "./page-reader.ts";

const tutorial = "build/three-regions.md";

test("the platform starts", async () => {
  writeFileSync(at("fleet.yaml"), block(tutorial, "1. Describe the platform"));
  await expectSteps(tutorial, "2. Issue certificates", "3. Start the regions", "4. Connect");
  await type({ command: 'meridian put /global/motto "still here"', output: [] });
  const transfer = "until meridian global transfer --region eu-west; do sleep 1; done";
  await type({ command: transfer, output: [] });
});

test("the platform takes encryption and tokens at a restart, and keeps its data", async () => {
  await expectSteps("build/open-the-shop.md", "Stop the trial");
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
  await expectSteps("build/open-the-shop.md", "Stop the trial");
});

test("a mistake in a configuration is refused with its line", async () => {
  writeFileSync(at("local-1.yaml"), block("operating/configuration.md", "Write the file"));
  await expectSteps("operating/configuration.md", "What can go wrong");
});
