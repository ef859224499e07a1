/** The guards of stores against the last release, a real etcd, and a region without doors. */
import { execFileSync, spawn } from "node:child_process";
import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";

import { base64, callEtcd, etcdReleases, startEtcd } from "../../backends/real-etcd.ts";
import { filesIn } from "../../certificates/certificate-files.ts";
import { earlierRelease, hasEarlierRelease } from "../../support/earlier-release.ts";
import { cleanEnvironment, meridianOk, untilEnd } from "../../support/program.ts";
import { Scratch } from "../../support/scratch.ts";
import { etcdctl } from "../line-program.ts";
import { StorePlatform, threeNodes } from "../store-platform.ts";

const globalNodes = Object.values(threeNodes.processes).flat();
const oneProcess = { ...threeNodes, processes: { all: globalNodes } };

test("the command of the last release cannot destroy a protected store", async (context) => {
  context.skip(!hasEarlierRelease(), "needs the last release in the repository's history");
  const program = join(earlierRelease(), "packages/cli/bin/meridian.js");
  await using platform = await StorePlatform.start(oneProcess);
  const door = await platform.create("s", "etcd", "--deletion-protection");
  await platform.create("blank", "etcd");
  const ask = (method: string, body: object) => callEtcd(door("eu-global-1"), method, body);
  // More keys than a recursive delete has in one batch.
  const keys = Array.from({ length: 300 }, (_, at) => base64(`/app/${at}`));
  await Promise.all(keys.map((key) => ask("kv/put", { key, value: key })));
  const env = { ...cleanEnvironment(), MERIDIAN_ENDPOINTS: platform.endpoints.join() };
  const lines = [
    "store rm s",
    "store rm s --delete-data",
    "delete -r /stores/s",
    "delete -r /stores/s/app",
    "zone rm /stores/s",
    "store restore s --from-store blank",
  ];
  for (const line of lines) {
    const child = spawn(process.execPath, [program, ...line.split(" ")], { env });
    const { code, stderr } = await untilEnd(child);
    expect(code, `meridian ${line}`).not.toBe(0);
    expect(stderr, `meridian ${line}`).toMatch(
      /protected from|holds store s|bookkeeping|needs this zone/,
    );
  }
  const all = { key: base64("/"), range_end: base64("0"), count_only: true };
  expect(await ask("kv/range", all)).toMatchObject({ count: "300" });
});

describe.for(etcdReleases)("a copy from $name", ({ program, isThere, remedy }) => {
  const enableAuthentication = async (endpoint: string, ...flags: readonly string[]) => {
    for (const line of ["user add root:secret", "user grant-role root root", "auth enable"])
      expect(await etcdctl(endpoint, ...flags, ...line.split(" ")).ended, `etcdctl ${line}`).toBe(
        0,
      );
  };

  test("with authentication does not end up open", async (context) => {
    context.skip(!isThere, `needs it: ${remedy}`);
    await using platform = await StorePlatform.start(oneProcess);
    await using scratch = new Scratch("guarded-source");
    const address = await startEtcd(scratch, { program, settings: { "bcrypt-cost": "4" } });
    await callEtcd(address, "kv/put", { key: base64("/key"), value: base64("secret") });
    const door = (await platform.create("s", "etcd"))("eu-global-1");
    await platform.create("open", "etcd", "--deletion-protection");
    const copy = (line: string) =>
      platform.command(...line.split(" "), `etcd://${address}`, "--auth", "root:secret");
    expect(await copy("migrate plan --store s")).toMatchObject({ code: 0 });

    await enableAuthentication(address);
    const refusal = expect.stringContaining("/stores/s would be open") as string;
    expect(await copy("migrate plan --store s")).toMatchObject({ code: 8, stdout: refusal });
    for (const line of ["import", "migrate follow", "migrate cutover --yes"])
      expect(await copy(`${line} --store s`), `meridian ${line}`).toMatchObject({
        code: 5,
        stderr: refusal,
      });
    expect(await callEtcd(door, "kv/range", { key: base64("/key") })).not.toHaveProperty("kvs");

    await enableAuthentication(door);
    expect(await copy("import --delete --store s")).toMatchObject({ code: 0 });
    expect(await copy("migrate cutover --yes --quiet 0 --store s")).toMatchObject({ code: 0 });
    await expect(callEtcd(door, "kv/range", { key: base64("/key") })).rejects.toThrow("user name");
    using reader = etcdctl(door, "--user=root:secret", "get", "/key");
    await reader.printed("secret");

    expect(await copy("import --accept-open --store open")).toMatchObject({ code: 0 });
    await platform.must("put", "/stores/open/key", "newer");
    const protection = expect.stringContaining("is protected from deletion") as string;
    for (const line of ["import", "migrate cutover --yes --overwrite"])
      expect(await copy(`${line} --accept-open --store open`)).toMatchObject({
        stderr: protection,
      });
    expect(await platform.must("get", "/stores/open/key")).toMatch(/^newer/);
  });

  test("knows of authentication when it logs in by a certificate", async (context) => {
    context.skip(!isThere, `needs it: ${remedy}`);
    await using platform = await StorePlatform.start(oneProcess);
    await using scratch = new Scratch("certified-source");
    const dir = join(scratch.path, "certificates");
    const certs = (line: string) => meridianOk(["certs", ...line.split(" "), "--dir", dir]);
    await certs("init --platform old");
    await certs("issue root --role node --region eu --host 127.0.0.1");
    const { authority, certificate, key } = filesIn(dir, "root");
    const settings = { "cert-file": certificate, "key-file": key, "trusted-ca-file": authority };
    vi.stubEnv("ETCD_CLIENT_CERT_AUTH", "true");
    context.onTestFinished(() => void vi.unstubAllEnvs());
    const address = await startEtcd(scratch, { program, settings });
    const tls = [`--cacert=${authority}`, `--cert=${certificate}`, `--key=${key}`];
    const ctl = ["--endpoints", `https://${address}`, ...tls];
    execFileSync("etcdctl", [...ctl, "put", "/key", "secret"]);
    const copy = () => platform.command("import", `etcd://${address}`, "/global/copy", ...tls);
    expect((await copy()).stderr).toContain("is read with a client certificate");
    await enableAuthentication(`https://${address}`, ...tls);
    expect((await copy()).stderr).toContain("the source has authentication");
  });
});

test("creating and moving a store name a home without a door", async () => {
  await using platform = await StorePlatform.start({
    ...oneProcess,
    regions: { eu: { voters: 1 }, apac: { voters: 1, doors: { ports: "1-1" } } },
    processes: { all: [...globalNodes, "eu-1", "apac-1"] },
  });
  const notesOf = async (line: string) => {
    const { code, stderr } = await platform.command("store", ...line.split(" "));
    expect(code, `${line}: ${stderr}`).toBe(0);
    return stderr;
  };
  const warning = "warning: apac has no door for store s";
  const port = `--port ${platform.storePort}`;
  expect(await notesOf(`create s --protocol etcd --home apac ${port}`)).toContain(warning);
  expect(await notesOf("move s --to eu")).not.toContain("no door");
  expect(await notesOf("show s")).not.toContain("no door");
  for (const line of ["move s --to apac --dry-run", "move s --to apac", "show s"])
    expect(await notesOf(line), `meridian ${line}`).toContain(warning);
});
