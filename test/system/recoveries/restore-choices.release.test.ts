/** A restore that would have to guess between two states refuses, and its remedies work. */
import { cpSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { Cluster, type Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { meridian } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { Scratch } from "../support/scratch.ts";
import { SmallRegions } from "../regions/small-regions.ts";

test("a rehearsal beside a running platform does not replace its backups", async () => {
  await using scratch = new Scratch("production");
  await using elsewhere = new Scratch("rehearsal");
  await using production = await Cluster.start(scratch, 1);
  await using rehearsal = await Cluster.start(elsewhere, 1);
  const [to, copy] = [join(scratch.path, "backups"), join(elsewhere.path, "backups")];
  const create = ["backup", "create", "--to", to];
  const [own, other] = [production.nodes[0]!, rehearsal.nodes[0]!];
  await using agent = new RunningCommand([...create, "--follow"], {
    MERIDIAN_ENDPOINTS: own.address,
  });
  await until("a backup", 60_000, () => agent.stderr.includes("is complete") || undefined);
  await production.run(["create", "/key", "production"]);
  cpSync(to, copy, { recursive: true });
  await wipe(other);
  other.start(["--restore", copy]);
  await untilLeading(other);
  expect(await rehearsal.run(create)).toMatchObject({
    code: 8,
    stderr: expect.stringContaining("incarnation 1 still runs"),
  });

  agent.signal("SIGINT");
  await agent.ended;
  const stray = (await rehearsal.run(create)).stdout.trim();
  expect(readdirSync(to)).toContain(stray);
  expect(await meridian(["backup", "verify", "--to", to])).toMatchObject({
    code: 8,
    stdout: expect.stringContaining("restores/local/2.operator.begun"),
  });
  await production.run(create);
  await wipe(own);
  expect(await restore(own, to)).toMatchObject({ code: 8, stderr: expect.stringContaining(stray) });
  rmSync(join(to, stray), { recursive: true });
  own.start(["--restore", to]);
  await untilLeading(own);
  expect((await production.run(["get", "/key"])).stdout).toContain("production");
  expect((await production.run(create)).code).toBe(0);
  expect((await meridian(["backup", "verify", "--to", to])).code).toBe(0);
});

test("a region starts from a mirror that has more, once the operator says so", async () => {
  await using scratch = new Scratch("later-mirror");
  await using platform = await SmallRegions.start(scratch, ["a", "b"]);
  const [to, mirror] = [join(scratch.path, "{region}"), join(scratch.path, "a")];
  const [a, b] = [await platform.client("a"), await platform.client("b")];
  expect((await platform.run("backup", "create", "--to", to)).code).toBe(0);
  const { stat } = await b.create("/regions/b/key", "early");
  await until("a lead beyond a healthy mirror's", 30_000, async () => {
    return (await b.set("/regions/b/key", "late")).stat.mtimeMs > stat.mtimeMs + 5_000 || undefined;
  });
  await a.get("/regions/b/key", { consistency: "eventual", maxStalenessMs: 1_000 });
  await platform.run("backup", "create", "--to", to, "--only-region", "a");
  const server = platform.server("b");
  await wipe(server);
  const named = expect.stringContaining(`in ${mirror} has /regions/b`);
  expect(await platform.run("backup", "verify", "--to", to)).toMatchObject({
    code: 8,
    stdout: named,
  });
  expect(await restore(server, to)).toMatchObject({ code: 8, stderr: named });
  server.start(["--restore", mirror]);
  const read = async () => await (await platform.client("b")).get("/regions/b/key");
  expect((await until("b serves", 60_000, read)).text).toBe("late");
});

async function untilLeading(server: Server): Promise<void> {
  await until("a leader", 30_000, async () => (await server.status()).leader || undefined);
}

async function wipe(server: Server): Promise<void> {
  await server.stop("SIGKILL");
  rmSync(server.data, { recursive: true });
}

function restore({ config }: Server, location: string): ReturnType<typeof meridian> {
  return meridian(["server", "--config", config, "--restore", location]);
}
