/** Tests `meridian dashboard` against real nodes: authentication, permissions and identity. */
import { join } from "node:path";

import { connect } from "@meridian/client";
import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { meridian, meridianOk } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { askHttps, startSecureNode } from "./secure-node.ts";

const json = { "content-type": "application/json" };

function start(flags: readonly string[], environment: Readonly<Record<string, string>>) {
  const args = ["dashboard", "--no-open", "--listen", "127.0.0.1:0", ...flags];
  return new RunningCommand(args, environment);
}

async function addressOf(dashboard: RunningCommand): Promise<URL> {
  const printed = () => /is at (http[^\s;]+)/.exec(dashboard.stderr)?.[1];
  return new URL(await until("the dashboard has printed its address", 30_000, printed));
}

test("a visitor has only the powers and the name of the secret or of a token", async () => {
  await using scratch = new Scratch("dashboard");
  const secrets = join(scratch.path, "tokens.json");
  const create = async (name: string): Promise<string> =>
    (await meridianOk(["token", "create", name, "--file", secrets])).trim();
  const [olga, guest] = [await create("olga"), await create("guest")];
  await using node = await startSecureNode(scratch, { tokens: { secrets, admins: ["user:olga"] } });
  const environment = await node.contextOf("ann");
  await (await node.cluster.client()).create("/private", "marked");
  for (const who of ["meridian://shop/*/admin/*", "user:olga"]) {
    await meridianOk(["access", "grant", who, "/", "--verbs", "all"], { environment });
  }
  const { certificate, key } = node.filesOf("web");
  const flags = ["--host", "ops.example.net", "--tls-certificate", certificate, "--tls-key", key];
  await using dashboard = start(flags, environment);
  const { origin, host, port, searchParams } = await addressOf(dashboard);
  expect(origin).toBe(`https://ops.example.net:${port}`);
  const secret = searchParams.get("secret") ?? "";
  const ask = (token: string, path: string, body?: object) => {
    const headers = { ...json, host, ...(token !== "" && { authorization: `Bearer ${token}` }) };
    const options = { ...node.tlsOf(), headers };
    return askHttps(`https://127.0.0.1:${port}${path}`, options, body && JSON.stringify(body));
  };

  const read = (token: string) => ask(token, "/api/ask/data?path=/private");
  for (const token of ["", "forged"]) expect((await read(token)).status).toBe(401);
  expect((await read(secret)).text).toContain("marked");
  expect((await read(guest)).text).toContain("PERMISSION_DENIED");
  expect((await ask(guest, "/api/view")).text).toContain("local-1");

  const end = (token: string) =>
    ask(token, "/api/actions", { name: "end-session", target: "local/7" });
  const hold = (token: string) => ask(token, "/v1/local-1/HoldLeadership", {});
  expect((await ask(secret, "/v1/local-1/HoldLeadership")).status).toBe(405);
  for (const change of [end, hold]) {
    expect((await change(guest)).text).toContain("user:guest is not in");
    expect([(await change(olga)).status, (await change(secret)).status]).toEqual([200, 200]);
  }
  const { records } = JSON.parse((await ask(secret, "/v1/local-1/Audit")).text) as {
    records: string[];
  };
  const acts = records.map((line) => JSON.parse(line) as { action: string; who: string[] });
  for (const name of ["endSession", "holdLeadership"]) {
    expect(acts.filter(({ action }) => action === name).map(({ who }) => who)).toEqual([
      ["user:olga", "role:admin"],
      ["meridian://shop/local/admin/ann"],
    ]);
  }
  expect(dashboard.stderr).toContain('127.0.0.1 (token) HoldLeadership "local-1" done');
  expect(dashboard.stderr).not.toContain(olga);

  await meridianOk(["token", "rm", "guest", "--file", secrets]);
  await until("the revoked token is out", 15_000, async () => {
    return (await ask(guest, "/api/view")).status === 401 || undefined;
  });
});

test("an open platform needs a login only if its dashboard is reached from elsewhere", async () => {
  await using scratch = new Scratch("open-dashboard");
  await using cluster = await Cluster.start(scratch, 1);
  await using open = start([], cluster.environment);
  await using readOnly = start(["--read-only"], cluster.environment);
  await using proxied = start(["--host", "ops.example.net"], cluster.environment);
  await using wide = start(["--listen", "0.0.0.0:0", "--plain-text"], cluster.environment);
  const statuses = async (dashboard: RunningCommand, more = {}): Promise<readonly number[]> => {
    const node = `http://127.0.0.1:${(await addressOf(dashboard)).port}/v1/local-1`;
    const headers = { ...json, ...more };
    const read = await fetch(`${node}/Status`, { headers });
    const change = await fetch(`${node}/HoldLeadership`, { method: "POST", headers });
    return [read.status, change.status];
  };
  expect((await addressOf(open)).search).toBe("");
  expect(await statuses(open)).toEqual([200, 200]);
  expect(await statuses(readOnly)).toEqual([200, 403]);
  expect(await statuses(wide)).toEqual([401, 401]);
  // The node would accept any token, because it also serves callers that have none.
  expect(await statuses(proxied, { authorization: "Bearer any" })).toEqual([401, 401]);
  const secret = (await addressOf(proxied)).searchParams.get("secret");
  expect(await statuses(proxied, { authorization: `Bearer ${secret}` })).toEqual([200, 200]);
});

test("a real node is charted, and is offered only the faults that apply", async () => {
  await using scratch = new Scratch("charts");
  const port = await claimPorts("platform");
  const flags = ["--profile", "small", "--nodes", "1", "--headless", "--base-port", `${port}`];
  await using dev = new RunningCommand(["dev", ...flags, "--data", scratch.path], {});
  const ready = await until("the platform is ready", 60_000, () => {
    return /^.*"event":"ready".*(?=\n)/m.exec(dev.stdout)?.[0];
  });
  const { topology, endpoints } = JSON.parse(ready) as {
    topology: string;
    endpoints: { regional: { local: string[] } };
  };
  await using dashboard = start(["--topology", topology], {});
  const { origin } = await addressOf(dashboard);
  const get = async <T>(path: string) => (await (await fetch(origin + path)).json()) as T;
  const client = await connect({ endpoints: endpoints.regional.local, region: "local" });
  await client.create("/regions/local/e", "", { ephemeral: true });
  const figures = ["requests", "errors", "p99Ms", "diskFreeBytes", "memoryBytes"];
  const charted = await until("every figure is above zero", 30_000, async () => {
    await Promise.all(Array.from({ length: 16 }, () => client.get("/regions/local")));
    await expect(client.create("/regions/local/e/child")).rejects.toThrow("FOR_EPHEMERALS");
    const { lines } = await get<{ lines: Record<string, (number | null)[]>[] }>("/api/history");
    return figures.every((name) => (lines[0]?.[name]?.at(-1) ?? 0) > 0) ? lines[0] : undefined;
  });
  await client.close();
  // A rate needs two samples.
  expect(charted["requests"]?.[0]).toBeNull();

  const offers = () => get("/api/offers?on=region&target=local");
  expect(await offers()).toMatchObject({ actions: [{ name: "kill", isDestructive: true }] });
  const body = JSON.stringify({ name: "kill", target: "local" });
  expect((await fetch(`${origin}/api/actions`, { method: "POST", body })).status).toBe(200);
  expect(await offers()).toMatchObject({ actions: [{ name: "restart", isDestructive: false }] });
});

test.each([
  [["--tls-key", "a.key"], "must be used together"],
  [["--tls-certificate", "none.pem", "--tls-key", "none.key"], "cannot read none.pem"],
  [["--host", "https://ops.example.net"], "without a scheme or port"],
])("%j is a usage error", async (flags, cause) => {
  const { code, stderr } = await meridian(["dashboard", ...flags]);
  expect([code, stderr]).toEqual([2, expect.stringContaining(cause)]);
});

test("beyond loopback, the dashboard sends no login in plain text unless told to", async () => {
  const line = "dashboard --no-open --listen 0.0.0.0:0 --endpoints 127.0.0.1:1";
  const { code, stderr } = await meridian(line.split(" "));
  expect([code, stderr]).toEqual([2, expect.stringContaining("or --plain-text")]);
});
