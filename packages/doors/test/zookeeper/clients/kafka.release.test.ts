import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { freePort } from "../../etcd/support/real-etcd.ts";
import { classPathOf } from "../../support/java-classes.ts";
import { openZookeeperDoors } from "../../support/live-zookeeper.ts";

const run = promisify(execFile);
const project = join(import.meta.dirname, "kafka/pom.xml");
const timeout = 600_000;
const toolMs = 120_000;
const patience = { timeout: toolMs, interval: 500 };

/** Two Kafka brokers that coordinate through ZooKeeper, and Kafka's command-line tools. */
class Brokers {
  readonly #classes: string;
  readonly #directory: string;
  readonly #servers = new Map<number, ChildProcess>();
  #addresses: readonly string[] = [];

  constructor(classes: string, directory: string) {
    this.#classes = classes;
    this.#directory = directory;
  }

  async start(zookeeper: string): Promise<void> {
    const out = "log4j.appender.out";
    const logging = ["log4j.rootLogger=WARN, out", `${out}=org.apache.log4j.ConsoleAppender`];
    const form = [`${out}.layout=org.apache.log4j.SimpleLayout`, `${out}.target=System.err`];
    await writeFile(join(this.#directory, "log4j.properties"), [...logging, ...form].join("\n"));
    const ports = [await freePort(), await freePort()];
    this.#addresses = ports.map((port) => `127.0.0.1:${port}`);
    for (const [place, address] of this.#addresses.entries()) {
      const id = place + 1;
      const settings = {
        "broker.id": id,
        listeners: `PLAINTEXT://${address}`,
        "log.dirs": join(this.#directory, `log-${id}`),
        "zookeeper.connect": `${zookeeper}/kafka`,
        "zookeeper.session.timeout.ms": 6_000,
        "offsets.topic.replication.factor": 2,
        "offsets.topic.num.partitions": 1,
        "group.initial.rebalance.delay.ms": 0,
      };
      const lines = Object.entries(settings).map(([name, value]) => `${name}=${value}`);
      const file = join(this.#directory, `${id}.properties`);
      await writeFile(file, lines.join("\n"));
      const words = this.#java("kafka.Kafka", file);
      this.#servers.set(id, spawn("java", words, { stdio: "ignore" }));
    }
  }

  /** Runs one of Kafka's tools and returns its output. */
  async tool(name: string, words: readonly string[], input = ""): Promise<string> {
    const args = this.#java(name, "--bootstrap-server", this.#addresses.join(","), ...words);
    const running = run("java", args, { timeout: toolMs });
    running.child.stdin?.end(input);
    return (await running).stdout;
  }

  /** Kills a broker abruptly, to simulate a crash. */
  async kill(id: number): Promise<void> {
    const server = this.#servers.get(id);
    if (server === undefined) throw new Error(`there is no broker ${id}`);
    this.#servers.delete(id);
    const ended = once(server, "exit");
    server.kill("SIGKILL");
    await ended;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#servers.keys()].map((id) => this.kill(id)));
  }

  #java(main: string, ...words: readonly string[]): string[] {
    const logging = `-Dlog4j.configuration=file:${join(this.#directory, "log4j.properties")}`;
    return ["-Xmx256m", "-XX:TieredStopAtLevel=1", logging, "-cp", this.#classes, main, ...words];
  }
}

const topics = "org.apache.kafka.tools.TopicCommand";
const producer = "kafka.tools.ConsoleProducer";
const consumer = "org.apache.kafka.tools.consumer.ConsoleConsumer";

test(
  "Kafka keeps its messages and goes on when its controller is killed",
  { timeout },
  async (context) => {
    const classes = await classPathOf(context, project);
    const directory = await mkdtemp(join(tmpdir(), "kafka-"));
    const live = await openZookeeperDoors(3);
    const brokers = new Brokers(classes, directory);
    const produce = async (topic: string, from: number): Promise<void> => {
      const lines = Array.from({ length: 100 }, (_, at) => `${from + at}\n`).join("");
      const words = ["--topic", topic, "--producer-property", "acks=all"];
      await brokers.tool(producer, words, lines);
    };
    const consumed = async (topic: string, count: number): Promise<readonly number[]> => {
      const bounds = ["--max-messages", String(count), "--timeout-ms", "60000"];
      const told = await brokers.tool(consumer, ["--topic", topic, "--from-beginning", ...bounds]);
      return told
        .trim()
        .split("\n")
        .map(Number)
        .toSorted((a, b) => a - b);
    };
    const create = ["--create", "--partitions", "2", "--topic"];
    const home = "/regions/us-west/kafka";
    const controller = (): string => {
      return String(Buffer.from(live.tree.get(`${home}/controller`)?.data ?? []));
    };
    try {
      await brokers.start(live.addresses);
      const ids = () => live.tree.children(`${home}/brokers/ids`)?.names;
      await expect.poll(ids, patience).toEqual(["1", "2"]);
      await brokers.tool(topics, [...create, "first", "--replication-factor", "2"]);
      await produce("first", 0);
      expect(await consumed("first", 100)).toEqual(Array.from({ length: 100 }, (_, at) => at));
      const killed = controller().includes('"brokerid":1') ? 1 : 2;
      await brokers.kill(killed);
      await expect.poll(controller, patience).toContain(`"brokerid":${3 - killed}`);
      await produce("first", 100);
      expect(await consumed("first", 200)).toEqual(Array.from({ length: 200 }, (_, at) => at));
      await brokers.tool(topics, [...create, "second", "--replication-factor", "1"]);
      await produce("second", 0);
      expect(await consumed("second", 100)).toHaveLength(100);
    } finally {
      await brokers.close();
      await live.close();
      await rm(directory, { recursive: true, force: true });
    }
  },
);
