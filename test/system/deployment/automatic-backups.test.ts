/** Runs the page on automatic backups, while a client of etcd writes to the page's store. */
import { appendFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import { expect, test } from "vitest";
import { parse, stringify } from "yaml";

import { at, block, expectSteps, shell, type } from "./page-reader.ts";
import { Prometheus } from "./prometheus.ts";
import { exchangesOf, sectionOf } from "./transcript.ts";

const page = "operating/backups/automatic-backups.md";
const [start, grow, kill, lose, restore] = [
  "1. Start three nodes and an agent",
  "2. Add a region, and move the store",
  "3. Kill the agent",
  "4. Lose every disk",
  "5. Restore",
];

test("a restore has every write up to the moment that status showed last", async (context) => {
  const tools = await shell.run("hash etcdctl prometheus promtool");
  context.skip(
    tools.code !== 0,
    "needs etcdctl and Prometheus: apt install etcd-client prometheus",
  );
  context.onTestFailed(async () => console.error((await shell.run("tail -n 20 *.log")).output));
  writeFileSync(at("fleet.yaml"), block(page, start));
  await expectSteps(page, start);
  const [, port] = /ports: (\d+)/.exec(block(page, start)) ?? [];
  const stopping = new AbortController();
  context.onTestFinished(() => stopping.abort());
  const writing = write(`127.0.0.1:${port}`, stopping.signal);

  const fleet = parse(readFileSync(at("fleet.yaml"), "utf8")) as { nodes: object };
  const { regions, nodes } = parse(block(page, grow)) as Record<"regions" | "nodes", object>;
  const grown = { ...fleet, regions, nodes: { ...fleet.nodes, ...nodes } };
  writeFileSync(at("fleet.yaml"), stringify(grown));
  await expectSteps(page, grow);
  const movedMs = Date.now();

  await expectSteps(page, kill);
  // The page's loop would also end if Prometheus stopped answering, or the metric disappeared.
  const [, address = ""] = /listen-address (\S+)/.exec(block(page, kill, "console")) ?? [];
  const current = 'meridian_backup_zones{state="current", node="eu-west-1"} > 0';
  expect(await new Prometheus(address).query(current)).toHaveLength(1);

  // The disks are lost right after the last look, while the client still writes.
  const [look, loss] = exchangesOf(sectionOf(page, lose));
  expect.assert(look !== undefined && loss !== undefined);
  await type(look);
  await type({ command: `${look.command} -o json > status.json && ${loss.command}`, output: [] });
  stopping.abort();
  const acknowledged = await writing;
  const { backups } = JSON.parse(readFileSync(at("status.json"), "utf8")) as Status;
  const shown = backups.zones.find(({ store }) => store === "payments");
  expect.assert(shown !== undefined);
  expect(shown).toMatchObject({ cluster: "eu-west", state: "current" });

  await expectSteps(page, restore);
  const list = `etcdctl --endpoints 127.0.0.4:${port} get --prefix --keys-only write-`;
  const present = new Set((await shell.run(list)).output.split("\n"));
  const promised = acknowledged.filter(({ atMs }) => atMs <= shown.untilMs);
  expect(promised.filter(({ key }) => !present.has(key))).toEqual([]);
  // The promise spans the move, and the 16 s or more in which no agent ran.
  expect(promised[0]?.atMs).toBeLessThan(movedMs);
  expect(promised.at(-1)?.atMs).toBeGreaterThan(movedMs + 16_000);
  await shell.run("kill -9 $(jobs -p); wait");
});

test("the steps for systemd put every file where the agent's unit looks", async () => {
  await type({ command: "mkdir -p machine/etc/systemd/system; cd machine", output: [] });
  await type({ command: "meridian fleet init --platform shop", output: [] });
  await type({ command: "meridian certs init --platform shop", output: [] });
  appendFileSync(at("machine/fleet.yaml"), block(page, "Turn it on"));
  for (const { command, output } of exchangesOf(sectionOf(page, "Turn it on"))) {
    if (/chown|systemctl/.test(command)) continue;
    const own = command.replace(/^sudo |-o meridian /g, "").replaceAll(" /etc/", " etc/");
    await type({ command: own, output });
  }
  const pathsIn = (file: string): readonly string[] =>
    readFileSync(at(`machine${file}`), "utf8").match(/\/etc\/meridian\/[^"]+/g) ?? [];
  const [contexts = "", key = ""] = pathsIn("/etc/systemd/system/meridian-backup-eu-west.service");
  const files = [key, ...pathsIn(contexts)];
  expect(files).toHaveLength(4);
  expect(files.filter((file) => !existsSync(at(`machine${file}`)))).toEqual([]);
});

/** The part of `status -o json` that this test reads. */
interface Status {
  readonly backups: { readonly zones: readonly { store: string; untilMs: number }[] };
}

/** Writes a new key every 100 ms, and returns the keys with the time of their acknowledgement. */
async function write(door: string, signal: AbortSignal): Promise<{ key: string; atMs: number }[]> {
  const acknowledged = [];
  for (let number = 0; !signal.aborted; number += 1) {
    const key = `write-${number}`;
    const request = { method: "POST", body: JSON.stringify({ key: btoa(key) }), signal };
    // A write without an answer, as after the loss of the nodes, has no promise.
    const answer = await fetch(`http://${door}/v3/kv/put`, request)
      .then((response) => response.json() as Promise<{ header?: object }>)
      .catch(() => undefined);
    if (answer?.header !== undefined) acknowledged.push({ key, atMs: Date.now() });
    await sleep(100);
  }
  return acknowledged;
}
