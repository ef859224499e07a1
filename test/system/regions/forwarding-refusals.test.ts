/** A node that cannot forward a call says so at once, and names the cause. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { createAuthority, issueCertificate } from "@meridian/security";
import { expect, test } from "vitest";

import { Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { codeOf, credentialsFor, GenericClient } from "./generic-client.ts";

/** Starts the only voter of a region, in a platform of regions with these addresses. */
function start(
  scratch: Scratch,
  region: string,
  addresses: Readonly<Record<string, string>>,
  settings: object = {},
): Server & AsyncDisposable {
  const membersOf = (name: string) => [
    { node: `${name}-1`, region: name, role: "regional-voter", address: addresses[name] ?? "" },
  ];
  const { address, ...own } = membersOf(region)[0]!;
  const config = {
    ...own,
    listen: address,
    data: join(scratch.path, own.node),
    cluster: membersOf(region),
    regions: Object.fromEntries(Object.keys(addresses).map((name) => [name, membersOf(name)])),
    zones: [
      { prefix: "/", consistency: "regional", home: "a" },
      { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
    ],
    ...settings,
  };
  const server = new Server(scratch, { name: own.node, address }, JSON.stringify(config));
  server.start();
  return Object.assign(server, {
    [Symbol.asyncDispose]: async () => {
      await server.stop();
    },
  });
}

const refusalOf = (call: Promise<unknown>): Promise<string> =>
  call.then(String, (error: Error) => `${codeOf(error)} ${error.message}`);

test("a call that comes back to its own cluster ends there", async () => {
  await using scratch = new Scratch("forwarding-loop");
  const port = await claimPorts("servers");
  await using server = start(scratch, "a", { a: `127.0.0.1:${port}`, b: `localhost:${port}` });
  using client = new GenericClient(server.address);
  await until("a takes writes", 60_000, () => client.set("/regions/a", ""));
  const loop = /^REGION_UNAVAILABLE .*a-1 of a answers there: correct the topology/;
  expect(await refusalOf(client.set("/regions/b", ""))).toMatch(loop);
  expect(await refusalOf(client.get("/regions/b"))).toMatch(loop);
});

/** Creates an authority, and returns the means to give its nodes and callers certificates. */
async function authorityIn(scratch: Scratch) {
  const validity = { from: new Date(), days: 2 };
  const root = await createAuthority("shop", validity);
  const issue = (region: string, role: "node" | "admin" | "client", name: string) => {
    const identity = { platform: "shop", region, role, name };
    return issueCertificate(root, { identity, hosts: ["127.0.0.1"] }, validity);
  };
  const saved = (name: string, text: string): string => {
    writeFileSync(join(scratch.path, name), text, { mode: 0o600 });
    return join(scratch.path, name);
  };
  return {
    async node(region: string): Promise<object> {
      const { certificate, key } = await issue(region, "node", `${region}-1`);
      const own = {
        certificate: saved(`${region}.pem`, certificate),
        key: saved(`${region}.key`, key),
      };
      return { tls: { authority: saved(`${region}-ca.pem`, root.certificate), ...own } };
    },
    async caller(address: string, role: "admin" | "client"): Promise<GenericClient> {
      const { certificate, key } = await issue("b", role, "caller");
      const credentials = credentialsFor(address, root.certificate, key, certificate);
      return new GenericClient(address, credentials);
    },
  };
}

test("over TLS, a forwarded call has its caller's rights and not those of the node", async () => {
  await using scratch = new Scratch("forwarding-tls");
  const port = await claimPorts("servers");
  const addresses = { a: `127.0.0.1:${port}`, b: `127.0.0.1:${port + 1}` };
  const authority = await authorityIn(scratch);
  await using owner = start(scratch, "a", addresses, await authority.node("a"));
  await using near = start(scratch, "b", addresses, await authority.node("b"));
  using admin = await authority.caller(owner.address, "admin");
  using client = await authority.caller(near.address, "client");
  const create = (path: string, text = "") => {
    return admin.call("Create", { create: { path, data: Buffer.from(text) } });
  };
  await until("a takes writes", 60_000, () => admin.set("/regions/a", ""));
  for (const path of ["/open", "/closed"]) await create(path);
  await until("b forwards writes", 60_000, () => client.set("/closed", "before the rules"));
  const roles = {
    admins: [{ prefix: "/", verbs: ["read", "write", "create", "admin"] }],
    clients: [{ prefix: "/open", verbs: ["read", "write"] }],
  };
  const bindings = [
    { role: "admins", to: ["meridian://shop/*/admin/*"] },
    { role: "clients", to: ["meridian://shop/*/client/*"] },
  ];
  await create("/meridian/access", JSON.stringify({ version: 1, roles, bindings }));

  expect((await client.set("/open", "permitted")).servedBy.cluster).toBe("a");
  const set = { path: "/closed", version: -1 };
  for (const call of [
    () => client.set("/closed", "refused"),
    () => client.get("/closed"),
    () => client.call("Multi", { multi: { operations: [{ set }] } }),
    () => client.call("Delete", { delete: { path: "/meridian/access" }, anyVersion: true }),
  ]) {
    expect(await refusalOf(call())).toMatch(/^PERMISSION_DENIED/);
  }
  const asNode = client.call("Execute", { request: { set, ownWork: true } });
  expect(await refusalOf(asNode)).toMatch(/^(PERMISSION_DENIED|MOVED)/);
  const watch = client.watch("/open", { consistency: "CONSISTENCY_STRICT" });
  expect(await until("the watch ends", 30_000, () => watch.code)).toBe("PERMISSION_DENIED");
  expect((await admin.get("/closed")).response.node?.data.toString()).toBe("before the rules");
});
