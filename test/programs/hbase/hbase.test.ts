/** Runs HBase 2.6 against a door: one master and two region server processes, on local disk. */
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { java, PeerServer } from "@meridian/bench";
import { expect, test, type TestContext } from "vitest";

import { Cluster } from "../../system/support/cluster.ts";
import { until } from "../../system/support/condition.ts";
import { claimPorts, Scratch } from "../../system/support/scratch.ts";

const logs = 100;
const root = "/regions/local/hbase";
/** The packages that HBase's own start script opens on Java 17. */
const opened = [
  "java.nio",
  "sun.nio.ch",
  "java.lang",
  "java.lang.reflect",
  "jdk.internal.ref",
  "jdk.internal.misc",
];

test("HBase takes over from a region server that died with 100 queued logs", async (context) => {
  await using scratch = new Scratch("hbase");
  const classes = await classPathOf(context, scratch);
  const door = await claimPorts("servers");
  const doors = { zookeeper: { listen: `127.0.0.1:${door}` } };
  await using cluster = await Cluster.start(scratch, 1, { doors });
  const meridian = await cluster.client();
  const namesAt = async (path: string) => (await meridian.children(root + path)).names;
  configure(scratch, door);
  const options = [
    ...opened.map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`),
    "-XX:TieredStopAtLevel=1",
    "-Xmx768m",
    `-Djava.io.tmpdir=${scratch.path}`,
    `-cp`,
    `${scratch.path}:${classes}`,
  ];
  const client = async (...args: readonly string[]): Promise<string> => {
    const source = join(import.meta.dirname, "hbase-client.java");
    return (await promisify(execFile)(java, [...options, source, ...args])).stdout.trim();
  };
  const servers: PeerServer[] = [];
  const start = (main: string): PeerServer => {
    const port = door + 1 + servers.length;
    const name = `hbase-${port}`;
    const ports = ["master", "regionserver"].map((role) => `-Dhbase.${role}.port=${port}`);
    const args = [...options, `org.apache.hadoop.hbase.${main}`, ...ports, "start"];
    const place = { name, address: `127.0.0.1:${port}`, data: scratch.path };
    const server = new PeerServer({
      ...place,
      log: join(scratch.path, `${name}.log`),
      command: java,
      args,
    });
    servers.push(server);
    server.start();
    return server;
  };
  const untilRegistered = (count: number): Promise<readonly string[]> =>
    until(`${count} region servers are registered`, 120_000, async () => {
      const names = await namesAt("/rs");
      return names.length === count ? names : undefined;
    });
  try {
    start("master.HMaster");
    const first = start("regionserver.HRegionServer");
    const [dead] = await untilRegistered(1);
    await client("fill", String(logs), `127.0.0.1:${door}:/peer`);
    const queued = await namesAt(`/replication/rs/${dead}/1`);
    expect(queued.length).toBeGreaterThanOrEqual(logs);
    start("regionserver.HRegionServer");
    const heir = (await untilRegistered(2)).find((name) => name !== dead);

    await first.kill();
    // One multi moves every log's node from the dead server to its successor.
    const taken = await until("the queue is taken over", 180_000, () => {
      return namesAt(`/replication/rs/${heir}/1-${dead}`);
    });
    expect(taken).toEqual(expect.arrayContaining([...queued]));
    expect(await client("count")).toBe(String(logs + 1));
    expect(await namesAt("/rs")).toEqual([heir]);
  } catch (error) {
    const words = servers.map(({ name, lastWords }) => `${name}:\n${lastWords}`);
    throw new Error([String(error), ...words].join("\n"), { cause: error });
  } finally {
    await Promise.all(servers.map((server) => server.kill()));
  }
});

/** Returns HBase's class path. Maven downloads any missing libraries. */
async function classPathOf(context: TestContext, { path }: Scratch): Promise<string> {
  const [project, file] = [join(import.meta.dirname, "pom.xml"), join(path, "classes")];
  const words = [
    "-q",
    "-B",
    "-f",
    project,
    "validate",
    "dependency:build-classpath",
    `-Dmdep.outputFile=${file}`,
  ];
  await promisify(execFile)("mvn", words).catch(() => {
    context.skip("needs Java 25, Maven 3.10 and a registry");
  });
  return readFileSync(file, "utf8").trim();
}

/** Writes the files that HBase looks for on its class path. */
function configure({ path }: Scratch, door: number): void {
  const settings = {
    "hbase.zookeeper.quorum": `127.0.0.1:${door}`,
    "zookeeper.session.timeout": 20_000,
    "hbase.cluster.distributed": true,
    "hbase.rootdir": `file://${path}/hbase`,
    "hbase.tmp.dir": `${path}/tmp`,
    // Hadoop's local file system cannot sync, and it buffers writes when checksums are on.
    "hbase.unsafe.stream.capability.enforce": false,
    "fs.file.impl": "org.apache.hadoop.fs.RawLocalFileSystem",
    "hbase.wal.provider": "filesystem",
    "hbase.master.hostname": "localhost",
    "hbase.unsafe.regionserver.hostname": "localhost",
    "hbase.master.ipc.address": "127.0.0.1",
    "hbase.regionserver.ipc.address": "127.0.0.1",
    "hbase.master.info.port": -1,
    "hbase.regionserver.info.port": -1,
  };
  const properties = Object.entries(settings).map(([name, value]) => {
    return `<property><name>${name}</name><value>${value}</value></property>`;
  });
  writeFileSync(
    join(path, "hbase-site.xml"),
    `<configuration>${properties.join("")}</configuration>`,
  );
  const logging = [
    "log4j.rootLogger=INFO,out",
    "log4j.appender.out=org.apache.log4j.ConsoleAppender",
    "log4j.appender.out.target=System.err",
    "log4j.appender.out.layout=org.apache.log4j.TTCCLayout",
  ];
  writeFileSync(join(path, "log4j.properties"), logging.join("\n"));
}
