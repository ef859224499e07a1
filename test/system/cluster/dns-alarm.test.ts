import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

import { Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { meridian } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

/** Replaces the resolver of a process. It fails while `flag` exists. */
const resolver = (flag: string): string => `
  require("node:dns/promises").lookup = async () => {
    if (!require("node:fs").existsSync(${JSON.stringify(flag)})) return [{ address: "127.0.0.1" }];
    throw Object.assign(new Error(), { code: "EAI_AGAIN" });
  };`;

test("status and log name DNS while a node cannot resolve another", async () => {
  await using scratch = new Scratch("dns-alarm");
  const [flag, preload] = [join(scratch.path, "failing"), join(scratch.path, "resolver.cjs")];
  writeFileSync(preload, resolver(flag));
  const base = await claimPorts("servers");
  const cluster = ["regional-voter", "regional-observer"].map((role, at) => {
    return { node: `local-${at + 1}`, region: "local", role, address: `localhost:${base + at}` };
  });
  const [own] = cluster;
  const place = { ...own, address: undefined, listen: `127.0.0.1:${base}`, data: "data" };
  const config = JSON.stringify({ ...place, cluster, regions: { local: cluster } });
  const environmentOf = () => ({ NODE_OPTIONS: `--require ${JSON.stringify(preload)}` });
  const member = { name: "local-1", address: place.listen };
  const server = new Server(scratch, member, config, { environmentOf });
  const alarm = (isRaised: boolean) => async () => {
    const { alarms } = await server.status();
    return alarms.some(({ kind }) => kind === "dns-failing") === isRaised || undefined;
  };
  writeFileSync(flag, "");
  server.start();
  try {
    await until("the alarm", 60_000, alarm(true));
    const text = "local-1 cannot resolve localhost (DNS does not answer)";
    const withoutDns = (...words: string[]) =>
      meridian([...words, "--endpoints", place.listen], { environment: environmentOf() });
    expect((await withoutDns("status")).stderr).toContain(text);
    expect(await withoutDns("ls", "/", "--timeout", "30s")).toMatchObject({ code: 0 });
    expect(server.output).toContain(text);
    rmSync(flag);
    await until("its end", 30_000, alarm(false));
  } finally {
    await server.stop();
  }
});
