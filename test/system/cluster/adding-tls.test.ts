/** Takes a fleet through the steps of the page on adding TLS, exactly as written. */
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import * as sdk from "@meridian/client";
import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { MixedLoad } from "../support/mixed-load.ts";
import { program, root } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { Shell } from "../support/shell.ts";

const region = "eu-west";
const nodes = [1, 2, 3].map((number) => `${region}-${number}`);
const deadlineMs = 10_000;

test("a fleet gets certificates, and its clients notice nothing", async () => {
  await using scratch = new Scratch("switching");
  const port = await claimPorts("servers");
  const endpoints = nodes.map((_, index) => `127.0.0.1:${port + index}`);
  const fleet = join(scratch.path, "fleet.yaml");
  const edit = (change: (text: string) => string): void =>
    writeFileSync(fleet, change(readFileSync(fleet, "utf8")));
  writeFileSync(fleet, fleetFile(endpoints));
  using shell = new Shell(scratch.path, {
    MERIDIAN_CONTEXTS: join(scratch.path, "contexts.json"),
    PATH: `${commands(scratch.path)}:${process.env["PATH"] ?? ""}`,
  });
  const type = async (line: string): Promise<void> => {
    const { output, code } = await shell.run(line);
    expect(code, `${line}\n${output}`).toBe(0);
  };
  const steps = stepsOf("docs/operating/adding-tls.md", (text) =>
    text
      .replaceAll("/etc/meridian", scratch.path)
      .replaceAll("eu-west-1.example.net:7400", endpoints[0] ?? ""),
  );
  const follow = async (number: number): Promise<void> => {
    for (const line of steps[number - 1]?.lines ?? []) await type(line);
  };
  /** Runs a step while clients perform mixed operations. */
  const underLoad = async (
    name: string,
    connect: (options: sdk.ConnectOptions) => Promise<sdk.Meridian>,
    step: () => Promise<void>,
  ): Promise<void> => {
    const home = `/regions/${region}/${name}`;
    const first = await until("the fleet serves", 60_000, () => connect({ endpoints, region }));
    await first.create(home);
    await first.close();
    const load = await MixedLoad.start({
      root: home,
      connect: (onSession) => connect({ endpoints, region, onSession, deadlineMs }),
      clients: 2,
      paceMs: 50,
    });
    await step();
    expect(await load.stop()).toEqual({ failures: [], lostSessions: [], lost: [] });
  };
  const logs = (): string =>
    nodes.map((name) => readFileSync(join(scratch.path, `${name}.log`), "utf8")).join("");

  await type("meridian fleet render fleet.yaml --to out --format config");
  for (const name of nodes) await type(`ssh 127.0.0.1 sudo systemctl restart meridian@${name}`);
  await underLoad("plain", sdk.connect, async () => {
    await follow(1);
    edit((text) => text.replace("certificates: off\n", steps[1]?.yaml ?? ""));
    await follow(2);
  });
  expect(logs()).toContain("a caller connected without TLS");
  await follow(3);
  const file = (name: string): Buffer => readFileSync(join(scratch.path, "certificates", name));
  const web = { authority: file("ca.pem"), certificate: file("web.pem"), key: file("web.key") };
  const connect = (options: sdk.ConnectOptions) => sdk.connect({ ...options, tls: web });
  await underLoad("encrypted", connect, async () => {
    edit((text) => text.replace("plain: accept\n", ""));
    await follow(4);
  });
  const late = sdk.connect({ endpoints, region, deadlineMs });
  await expect(late).rejects.toThrow(/used plain text, but this port requires TLS/);
});

function fleetFile(endpoints: readonly string[]): string {
  const places = nodes.map((name, index) => `  ${name}: { address: "${endpoints[index]}" }`);
  return [
    "platform: shop",
    'address: "127.0.0.1:1"',
    "data: ../../{node}",
    "certificates: off",
    "regions:",
    `  ${region}: { voters: ${nodes.length} }`,
    "nodes:",
    ...places,
    "",
  ].join("\n");
}

/** Returns the indented commands and the YAML of each step on a page. */
function stepsOf(page: string, adapt: (text: string) => string) {
  const text = adapt(readFileSync(join(root, page), "utf8"));
  return text
    .split(/^## \d\. /m)
    .slice(1)
    .map((step) => ({
      lines: [...step.matchAll(/^ {4}(.*)$/gm)].map(([, line = ""]) => line),
      yaml: /^```yaml\n([\s\S]*?)^```$/m.exec(step)?.[1],
    }));
}

/** Creates `meridian`, and a fake `ssh` that runs units locally. Returns their folder. */
function commands(folder: string): string {
  const bin = join(folder, "bin");
  mkdirSync(bin);
  const meridian = `exec ${process.execPath} ${program} "$@"`;
  const restart = `
cd "${folder}"
for unit; do name=\${unit#meridian@}; done
if [ -f "$name.pid" ]; then
  old=$(cat "$name.pid")
  kill "$old"
  while kill -0 "$old" 2>/dev/null; do sleep 0.05; done
fi
"${process.execPath}" "${program}" server --config "${folder}/out/config/$name.yaml" \\
  >>"$name.log" 2>&1 </dev/null &
echo $! >"$name.pid"`;
  for (const [name, script] of Object.entries({ meridian, ssh: restart })) {
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`);
    chmodSync(join(bin, name), 0o755);
  }
  return bin;
}
