/** Runs docs/front-doors/kubernetes.md and kafka.md, as written, on three nodes with TLS. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";

import { ControlPlane, missingKubernetes } from "../../programs/kubernetes/control-plane.ts";
import { configMap, createNamespace, own } from "../../programs/kubernetes/objects.ts";
import { PageFleet } from "../cluster/page-fleet.ts";
import { blocksOf } from "../page-examples.ts";
import { until } from "../support/condition.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { classesOf } from "./curator.ts";

const nodes = ["eu-west-global-1", "us-east-global-1", "us-west-global-1"];
const leaderLoss = `$ meridian global transfer --region eu-west
$ kill -9 $(cat eu-west-global-1.pid)`;

test("kube-apiserver on a private store outlasts the leader's region", async (context) => {
  context.skip(missingKubernetes !== undefined, `needs ${missingKubernetes}`);
  await using scratch = new Scratch("kubernetes-page");
  using fleet = new PageFleet(scratch, await placesIn(scratch));
  await using plane = new ControlPlane(scratch);
  await start(fleet);
  const page = "front-doors/kubernetes.md";
  const [create, check] = blocksOf(page, "Set it up", "console");
  await fleet.type(create);
  fleet.write("flags.yaml", blocksOf(page, "Set it up", "yaml").join(""));
  const flags = parse(readFileSync(join(scratch.path, "flags.yaml"), "utf8")) as string[];
  const pairs = flags.map((flag) => flag.slice("--".length).split("=") as [string, string]);
  const { client } = await plane.startApiServer("api", [], Object.fromEntries(pairs));
  await fleet.type(check);

  const path = await createNamespace(client, "shop");
  const events = await client.watch(path, own);
  await client.call("POST", path, configMap("first", ""));
  await fleet.type(leaderLoss);
  await client.call("POST", path, configMap("second", ""));
  await until("both events", 30_000, () => events.length >= 2 || undefined);
  expect(events.map(({ object }) => object.metadata.name)).toEqual(["first", "second"]);
  expect(await client.list(`${path}?${own}`)).toHaveLength(2);
}, 600_000);

test("Kafka on a private store keeps its controller without a region", async (context) => {
  await using scratch = new Scratch("kafka-page");
  const classes = await classesOf("kafka", scratch, context);
  using fleet = new PageFleet(scratch, await placesIn(scratch));
  installKafka(scratch, classes);
  await start(fleet);
  const page = "front-doors/kafka.md";
  const broker = "broker.id=1\nlisteners=PLAINTEXT://localhost:9092\nlog.dirs=messages\n";
  fleet.write("server.properties", broker + blocksOf(page, "Set it up", "properties").join(""));
  await fleet.type(...blocksOf(page, "Set it up", "console"));

  // The znode is ephemeral, and holds the time of the controller's election.
  const controller = async (): Promise<string> => {
    await fleet.type("$ meridian get /stores/kafka/controller > controller.json");
    return readFileSync(join(scratch.path, "controller.json"), "utf8");
  };
  const before = await controller();
  expect(before).toMatch(/"brokerid":1,"timestamp"/);
  await fleet.type(leaderLoss, ...blocksOf(page, "When a region is lost", "console"));
  expect(await controller()).toBe(before);
}, 600_000);

/** Maps the pages' hosts, ports and directories to local ones. */
async function placesIn({ path }: Scratch): Promise<Record<string, string>> {
  const port = await claimPorts("servers");
  return {
    ...Object.fromEntries(nodes.map((name, at) => [`${name}.example.net`, `127.0.0.${at + 1}`])),
    ":7400": `:${port}`,
    "23790": `${port + 1}`,
    "23800": `${port + 2}`,
    "localhost:9092": `127.0.0.1:${port + 3}`,
    "/etc/kubernetes/pki/meridian": join(path, "certificates"),
    "/etc/kafka/meridian": join(path, "certificates"),
  };
}

/** Starts a voter in each of three regions, and saves an admin's context. */
async function start(fleet: PageFleet): Promise<void> {
  const addressOf = (name: string): string => `${name}.example.net:7400`;
  fleet.configure(`
global:
  primary: { region: eu-west, voters: 1 }
  secondary: { region: us-east, voters: 1 }
  tertiary: { region: us-west, voters: 1 }
  doors: { ports: 23790-23800 }
nodes: { ${nodes.map((name) => `${name}: { address: "${addressOf(name)}" }`).join(", ")} }`);
  await fleet.type(
    "$ meridian certs init --platform shop",
    "$ meridian certs issue --fleet fleet.yaml",
    "$ meridian fleet render fleet.yaml --to out --format config",
    ...nodes.map((name) => `$ systemctl start meridian@${name}`),
    "$ meridian certs issue ann --role admin",
    `$ meridian context add shop --region us-east --endpoints ${nodes.map(addressOf).join()} ` +
      "--authority certificates/ca.pem --certificate certificates/ann.pem " +
      "--key certificates/ann.key",
    "$ meridian context use shop",
    "$ meridian status\n3 of 3",
  );
}

/** Writes the scripts of Kafka's distribution that the page uses, since Maven has only its jars. */
function installKafka({ path }: Scratch, classes: string): void {
  const mains = {
    "kafka-server-start.sh": "kafka.Kafka",
    "kafka-topics.sh": "org.apache.kafka.tools.TopicCommand",
  };
  for (const [name, main] of Object.entries(mains)) {
    const java = `java -Xmx256m -XX:TieredStopAtLevel=1 -cp "${classes}" ${main}`;
    writeFileSync(join(path, "bin", name), `#!/bin/sh\nexec ${java} "$@"\n`, { mode: 0o755 });
  }
}
