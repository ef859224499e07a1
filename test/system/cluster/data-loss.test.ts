/** A machine that loses its data or its address rejoins without operator action. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";

import { expect, test } from "vitest";

import { AcknowledgedWrites } from "../support/acknowledged-writes.ts";
import { Cluster, type Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

test("it takes the vote of the lost member, again and again, and nothing is lost", async () => {
  await using scratch = new Scratch("data-loss");
  await using cluster = await Cluster.start(scratch, 3, { dataLoss: "rejoin" });
  const [first, , victim] = cluster.nodes;
  if (first === undefined || victim === undefined) throw new Error("there are three");
  const client = await cluster.client();
  const options = { directory: "/regions/local/writes", clients: [client], paceMs: 5 };
  await using writes = await AcknowledgedWrites.start(options);
  for (const name of ["local-3.2", "local-3.3"]) {
    await victim.stop("SIGKILL");
    rmSync(victim.data, { recursive: true });
    victim.start();
    await until(`${name} has the vote`, 60_000, async () => {
      const { stdout } = await cluster.run(["member", "list", "-o", "json"]);
      const { members = [] } = JSON.parse(stdout) as { readonly members?: readonly Listed[] };
      const voters = members.filter(({ standing }) => standing === "voter");
      const names = voters.map(({ node }) => node).toSorted();
      return String(names) === String(["local-1", "local-2", name]) || undefined;
    });
  }
  expect(victim.output).toContain("rejoining as a new member");
  expect(victim.output).not.toMatch(/member remove|refused a caller/u);
  // The member keeps its name across a restart, and its vote counts.
  await victim.stop();
  victim.start();
  await first.stop("SIGKILL");
  const before = writes.count;
  await until("writes go on", 60_000, () => writes.count > before + 50 || undefined);
  await writes.stop();
  expect(await writes.broken(client)).toEqual({ missing: [], applied: [] });
});

test("members rejoin after all others have, and a backup follows through a recovery", async () => {
  await using scratch = new Scratch("all-replaced");
  await using cluster = await Cluster.start(scratch, 3, { dataLoss: "rejoin" });
  const [survivor, ...others] = cluster.nodes as [Server, Server, Server];
  const replace = async (node: Server): Promise<void> => {
    const count = (): number => node.output.split("replaced the lost member").length;
    const before = count();
    rmSync(node.data, { recursive: true });
    node.start();
    // The list shows the new voter during joint consensus, when a second loss ends the old quorum.
    await until(`${node.name} is replaced`, 60_000, () => count() > before || undefined);
    await until(`${node.name} has a successor`, 60_000, async () => {
      const { stdout } = await cluster.run(["member", "list", "-o", "json"]);
      const { members = [] } = JSON.parse(stdout) as { readonly members?: readonly Listed[] };
      const own = members.filter((it) => it.node.startsWith(node.name));
      const isDone = own.every((it) => it.node !== node.name && it.standing === "voter");
      return (own.length === 1 && isDone) || undefined;
    });
  };
  for (const node of cluster.nodes) {
    await node.stop("SIGKILL");
    await replace(node);
  }
  const follow = ["backup", "create", "--follow", "--to", `${scratch.path}/backup/{region}`];
  await using backup = new RunningCommand(follow, cluster.environment);
  const hasMade = (count: number) => backup.stderr.split("is complete").length > count || undefined;
  await until("a backup", 30_000, () => hasMade(1));
  await Promise.all(cluster.nodes.map((node) => node.stop("SIGKILL")));
  const recover = ["member", "recover", "--config", survivor.config, "--accept-loss"];
  expect(await cluster.run(recover)).toMatchObject({ code: 0 });
  survivor.start();
  for (const node of others) await replace(node);
  await until("a backup of the new history", 60_000, () => hasMade(2));
});

test("each machine may be replaced as soon as systemd hears that the last is ready", async () => {
  await using scratch = new Scratch("ready-to-replace");
  const notify = '#!/bin/sh\necho "$2" >> "$NOTIFY_SOCKET"\n';
  writeFileSync(`${scratch.path}/systemd-notify`, notify, { mode: 0o755 });
  const noticesOf = (name: string): string => `${scratch.path}/${name}.notices`;
  const environmentOf = (name: string) => {
    return { NOTIFY_SOCKET: noticesOf(name), PATH: `${scratch.path}:${process.env["PATH"]}` };
  };
  await using cluster = await Cluster.start(scratch, 3, { dataLoss: "rejoin" }, { environmentOf });
  const untilReady = ({ name }: Server) =>
    until(`${name} is ready`, 60_000, () => {
      return readFileSync(noticesOf(name), "utf8").includes("READY=1") || undefined;
    });
  await Promise.all(cluster.nodes.map(untilReady));
  for (const node of cluster.nodes) {
    await node.stop("SIGKILL");
    rmSync(node.data, { recursive: true });
    writeFileSync(noticesOf(node.name), "");
    node.start();
    await untilReady(node);
    const { state } = await node.status();
    expect(["follower", "leader"]).toContain(state);
  }
  await cluster.untilWritable();
});

test("a member that moved is found where it is", async () => {
  await using scratch = new Scratch("moved");
  await using cluster = await Cluster.start(scratch, 3);
  const [first, second, third] = cluster.nodes;
  if (first === undefined || second === undefined || third === undefined) throw new Error("3 run");
  await third.stop();
  const moved = `127.0.0.1:${await claimPorts("servers")}`;
  const settings = JSON.parse(readFileSync(third.config, "utf8")) as object;
  writeFileSync(third.config, JSON.stringify({ ...settings, listen: moved, advertise: moved }));
  third.start();
  await until("clients hear of the new address", 60_000, async () => {
    const args = ["topology", "--endpoints", second.address, "-o", "json"];
    const { stdout } = await cluster.run(args);
    return stdout.includes(moved) || undefined;
  });
  // With the first member down, every write needs the member that moved.
  await first.stop();
  await cluster.untilWritable();
  expect((await cluster.run(["member", "list", "--endpoints", moved])).code).toBe(0);
});

interface Listed {
  readonly node: string;
  readonly standing: string;
}
