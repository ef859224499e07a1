/** Runs the procedures of the operating pages, exactly as written, on a fleet with TLS. */
import { expect, test } from "vitest";

import { startEtcd } from "../backends/real-etcd.ts";
import { succeeds } from "../support/installed.ts";
import { blocksOf, commandsOf, showsAll } from "../page-examples.ts";
import { meridianOk, root } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { PageFleet } from "./page-fleet.ts";

const members = "operating/members.md";
const backup = "operating/backup.md";
const moving = "front-doors/moving.md";
const voters = ["eu-west-1", "eu-west-2", "eu-west-3"];
const hasEtcd = succeeds("etcd", "--version") && succeeds("etcdctl", "version");

test("members are replaced, and a lost cluster is restored", async () => {
  await using scratch = new Scratch("procedures");
  using fleet = new PageFleet(scratch, await addresses());
  fleet.configure("regions: { eu-west: { voters: 3 } }");
  const places = voters.map((name) => `  ${name}: { address: "${name}.example.net:7400" }\n`);
  fleet.configure(`nodes:\n${places.join("")}`);
  await start(fleet, voters);
  await fleet.type(...blocksOf(members, "Before you begin", "console"));
  await fleet.type("$ meridian put /config blue");

  const ofFleet = "Replace a member of a fleet";
  await fleet.type("$ systemctl stop meridian@eu-west-3\n$ rm -r /var/lib/meridian/eu-west-3");
  const [status, ...steps] = blocksOf(members, ofFleet, "console");
  await fleet.type(status);
  fleet.configure([...blocksOf(members, ofFleet, "yaml"), ...places.slice(0, 2)].join(""));
  await fleet.type(...steps);

  const byHand = "Replace a member by hand";
  fleet.write("out/config/eu-west-4.yaml", blocksOf(members, byHand, "yaml").join(""));
  const swap = blocksOf(members, byHand, "console");
  await fleet.type(...swap.map((block) => block.replace("--remove eu-west-3", "$&.2")));
  await fleet.type(...blocksOf("operating/audit.md", "Read the log", "console"));

  await fleet.type(...blocksOf(backup, "Take a backup", "console"));
  await fleet.type("$ meridian put /config green\n$ systemctl stop meridian@eu-west-4");
  const loss = "After the loss of every data directory";
  const [stop = "", restart = "", check] = blocksOf(backup, loss, "console");
  await fleet.type(...voters.map((name) => stop.replaceAll("eu-west-1", name)));
  fleet.setUnit(blocksOf(backup, loss, "ini").join(""));
  await fleet.type(...voters.map((name) => restart.replaceAll("eu-west-1", name)));
  await expect(fleet.type(check)).resolves.toBeUndefined();
});

test("an etcd application moves in by a copy, and metrics are served", async (context) => {
  context.skip(!hasEtcd, "needs etcd and etcdctl: apt-get install etcd-server etcd-client");
  context.skip(!succeeds("promtool", "--version"), "needs promtool: apt-get install prometheus");
  await using scratch = new Scratch("procedures-copy");
  using fleet = await besideEtcd(scratch);
  const metrics = (language: string) => blocksOf("operating/metrics.md", "Open the port", language);
  fleet.configure(metrics("yaml").join(""));
  const door = blocksOf("front-doors/etcd.md", "Open a door", "console");
  await fleet.type(...door, ...metrics("console"));
  await fleet.type(...blocksOf("operating/metrics.md", "Set up Prometheus and Grafana", "console"));
  await fleet.type(...blocksOf(moving, "Before you begin", "console"));
  const [follow = "", ...steps] = blocksOf(moving, "By a copy", "console");
  await fleet.type(`${follow.trimEnd()} >follow.log 2>&1 </dev/null &`, ...steps);
  await expect(fleet.type("$ cat follow.log\nTAKEN_OVER")).resolves.toBeUndefined();
});

test("an etcd application moves in through a backend, which then goes", async (context) => {
  context.skip(!hasEtcd, "needs etcd and etcdctl: apt-get install etcd-server etcd-client");
  await using scratch = new Scratch("procedures-backend");
  using fleet = await besideEtcd(scratch);
  const section = "Without stopping the application";
  fleet.configure(blocksOf(moving, section, "yaml").join("").replace("voters: 3", "voters: 1"));
  const [connect = "", handOver] = blocksOf(moving, section, "console");
  await fleet.type("$ meridian certs issue web", connect, handOver);
  fleet.configure("regions: { eu-west: { voters: 1 } }");
  const withoutBackend = connect.replace(/^\$ meridian backends check\n.*\n/m, "");
  await expect(fleet.type(withoutBackend)).resolves.toBeUndefined();
});

test("plans and game days print what their page shows", async () => {
  const blocks = ["What if", "Game days"].flatMap((section) => {
    return blocksOf("operating/game-days.md", section, "console");
  });
  await using scratch = new Scratch("procedures-plans");
  const environment = { MERIDIAN_CONTEXTS: `${scratch.path}/contexts.json` };
  for (const { line, prints } of blocks.flatMap(commandsOf)) {
    const output = await meridianOk(line.split(" ").slice(1), { cwd: root, environment });
    expect({ output, isShown: showsAll(output, prints) }).toMatchObject({ isShown: true });
  }
});

/** Maps the pages' addresses to local ones. The moved member gets a different host name. */
async function addresses(): Promise<Record<string, string>> {
  const port = await claimPorts("servers");
  const at = (offset: number): string => `127.0.0.1:${port + offset}`;
  return {
    ...Object.fromEntries([1, 2, 3, 4].map((n) => [`eu-west-${n}.example.net:7400`, at(n)])),
    "eu-west-4.example.net": "127.0.0.1",
    "10.0.1.9:7400": `localhost:${port + 5}`,
    "0.0.0.0:2379": at(6),
    "{node}.example.net:2379": at(6),
    "eu-west-1.example.net:2379": at(6),
    // This means 127.0.0.1, but a node takes it for a host name, and so protects its metrics.
    "0.0.0.0:9400": `127.1:${port + 7}`,
    "eu-west-1.example.net:9400": at(7),
  };
}

async function start(fleet: PageFleet, nodes: readonly string[]): Promise<void> {
  await fleet.type(
    "$ meridian certs init --platform shop",
    "$ meridian certs issue --fleet fleet.yaml",
    "$ meridian fleet render fleet.yaml --to out --format config",
    ...nodes.map((name) => `$ systemctl start meridian@${name}`),
  );
}

/** Starts an etcd with one key, and one voter. The fleet file has a door that is not yet open. */
async function besideEtcd(scratch: Scratch): Promise<PageFleet> {
  const etcd = await startEtcd(scratch);
  const fleet = new PageFleet(scratch, { ...(await addresses()), "10.0.0.8:2379": etcd });
  fleet.configure('{ address: "eu-west-1.example.net:7400", regions: { eu-west: { voters: 1 } } }');
  await start(fleet, ["eu-west-1"]);
  const [context = ""] = blocksOf(members, "Before you begin", "console");
  await fleet.type(
    context.replaceAll(/,eu-west-2\S+|^eu-west-[23] .*\n/gm, ""),
    "$ etcdctl --endpoints 10.0.0.8:2379 put /app/colour blue",
  );
  fleet.configure(blocksOf("front-doors/etcd.md", "Open a door", "yaml").join(""));
  return fleet;
}
