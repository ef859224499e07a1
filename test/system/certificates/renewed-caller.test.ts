/** Long-running commands pick up a renewed certificate. */
import { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { meridian, meridianOk } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { Scratch } from "../support/scratch.ts";
import { filesIn, tlsIn } from "./certificate-files.ts";

test("a watch and a name server outlive the revocation of their old certificate", async () => {
  await using scratch = new Scratch("renewed-caller");
  const dir = scratch.path;
  const certs = (line: string) => meridianOk(["certs", ...line.split(" "), "--dir", dir]);
  await certs("init --platform shop");
  await certs("issue local-1 --role node --region local --host 127.0.0.1");
  await certs("issue ann --role admin");
  const old = tlsIn(dir, "ann");
  const tls = filesIn(dir, "local-1");
  await using cluster = await Cluster.start(scratch, 1, { tls }, { tls: old });
  const environment = { MERIDIAN_CONTEXTS: join(dir, "contexts.json") };
  const run = (line: string) => meridian(line.split(" "), { environment });
  const flags = Object.entries(filesIn(dir, "ann")).map(([flag, path]) => `--${flag} ${path}`);
  const [node] = cluster.nodes;
  await run(`context add ann --endpoints ${node?.address} --region local ${flags.join(" ")}`);
  const start = (line: string) => new RunningCommand(line.split(" "), environment);
  await using watch = start("watch /regions/local/a");
  await using dns = start("dns --listen 127.0.0.1:0 --network 10.0.0.0/8=nowhere");
  const isWatching = async (): Promise<true | undefined> => {
    const before = watch.lines.length;
    await run("put /regions/local/a 1");
    return watch.lines.length > before || undefined;
  };
  await until("the watch runs", 60_000, isWatching);
  await until("the names are served", 60_000, () => dns.stderr.includes("try:") || undefined);
  expect(dns.stderr).toContain("region nowhere, which has no nodes");

  await certs("renew ann");
  // The commands reread their files every two seconds.
  await sleep(2_500);
  const { serialNumber } = new X509Certificate(old.certificate);
  expect((await run(`certs revoke --serial ${serialNumber}`)).code).toBe(0);
  await sleep(2_500);
  await until("the watch goes on", 30_000, isWatching);
  await until("the name server goes on", 30_000, () => {
    return /(?:reachable again|try: .*)\n$/.test(dns.stderr) || undefined;
  });
  const foreign = await run("certs revoke meridian://other/any/admin/ann");
  expect(foreign).toMatchObject({ code: 2, stderr: expect.stringContaining("platform is shop") });
});
