/**
 * Types the first way through the manual, from each of the two old systems. Its ports are the
 * defaults, so each run gets a network namespace.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";

import { readNodeConfig } from "@meridian/server/config";
import { expect, test } from "vitest";

import { Network, permitsNetworks } from "./network.ts";
import { at, block, shell, type } from "./page-reader.ts";
import { exchangesOf, sectionOf } from "./transcript.ts";

const pages = [
  "replace/README.md",
  "replace/store.md",
  "replace/backup.md",
  "replace/alerts.md",
  "replace/upgrade.md",
];
const real = "On real machines";

test.for([
  { system: "etcd", other: "ZooKeeper", programs: "etcd etcdctl" },
  { system: "ZooKeeper", other: "etcd", programs: "zkServer.sh zkCli.sh" },
])(
  "a user of $system gets a store with TLS and the old data, a backup, alerts and an upgrade",
  async ({ system, other, programs }, context) => {
    context.skip(!permitsNetworks(), "needs the right to create network namespaces");
    const found = await shell.run(
      `PATH=$PATH:/usr/share/zookeeper/bin; hash ${programs} prometheus promtool`,
    );
    context.skip(found.code !== 0, `needs ${programs} and Prometheus; see .ci/debian-packages`);
    const from = shell.output.length;
    context.onTestFailed(() => console.error(shell.output.slice(from)));
    using network = await Network.of(1);
    await run(`mkdir ${at(system)} && cd ${at(system)}`);
    await run(`exec nsenter ${network.enter(0).join(" ")} bash --noprofile --norc`);
    writeFileSync(
      at(`${system}/restart.sh`),
      block("replace/upgrade.md", "Restart the nodes", "bash"),
    );
    for (const page of pages) {
      for (const heading of headingsOf(page)) {
        if (heading === real || heading === `From ${other}`) continue;
        for (const exchange of exchangesOf(sectionOf(page, heading))) await type(exchange);
      }
    }
    expect(readFileSync(at("contexts.json"), "utf8")).not.toContain("trial");
  },
);

test("the steps for real machines put every file where the units look", async () => {
  await run(`mkdir -p ${at("machine/etc/systemd/system")} && cd ${at("machine")}`);
  for (const { command } of pages.flatMap((page) => exchangesOf(sectionOf(page, real)))) {
    if (/useradd|chown|systemctl/.test(command)) continue;
    const local = command.replace(/^sudo |-o meridian /g, "").replaceAll(" /etc/", " etc/");
    await run(command.startsWith("sudo") ? local : command);
  }
  const read = (file: string): string => readFileSync(at(`machine${file}`), "utf8");
  const pathsIn = (text: string): readonly string[] =>
    text.replaceAll("%i", "eu-west-1").match(/\/etc\/meridian\/[\w./-]+/g) ?? [];
  const [config = ""] = pathsIn(read("/etc/systemd/system/meridian@.service"));
  const { tls, advertise } = readNodeConfig(at(`machine${config}`));
  expect.assert(typeof tls === "object");
  expect(advertise).toBe("10.0.0.1:7400");
  const [contexts = "", key] = pathsIn(read("/etc/systemd/system/meridian-backup-eu-west.service"));
  expect(pathsIn(block("replace/backup.md", real, "ini"))).toEqual([config, key]);
  const files = [tls.authority, tls.certificate, tls.key, key, ...pathsIn(read(contexts))];
  expect(files).toHaveLength(7);
  expect(files.filter((file) => !existsSync(at(`machine${file}`)))).toEqual([]);
});

test("each page ends with a link to the next, and none speaks of what this user lacks", () => {
  for (const [place, page] of pages.slice(0, -1).entries()) {
    const [, next] = /\nNext: \[.*\]\((.*)\)\.\n$/.exec(sectionOf(page)) ?? [];
    expect(`replace/${next}`).toBe(pages[place + 1]);
  }
  const unneeded = /(?<!availability )\b(?:zones?|tiers?|SDK|mirrors?|witness(?:es)?)\b/g;
  expect(pages.flatMap((page) => sectionOf(page).match(unneeded) ?? [])).toEqual([]);
});

function headingsOf(page: string): readonly string[] {
  return [...sectionOf(page).matchAll(/^## (.*)$/gm)].map(([, heading = ""]) => heading);
}

async function run(command: string): Promise<void> {
  await type({ command, output: [] });
}
