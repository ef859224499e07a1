/** While a platform migrates to TLS, some nodes have certificates and others do not yet. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  admitAll,
  connectionAccount,
  type FlowOwner,
  Ledger,
  createPeerTransport,
  createSocketServer,
  openChannel,
  type PeerMember,
  type RenewedTls,
  serve,
} from "@meridian/transport";
import { afterEach, expect, test } from "vitest";
import { once } from "node:events";
import { connect, type AddressInfo } from "node:net";
import { createAuthority, issueCertificate, watchCertificates } from "../src/index.ts";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

const waiting = { timeout: 30_000 };
const validity = { from: new Date(), days: 1 };
const authority = await createAuthority("shop", validity);

/** Creates a node's certificates. With `isPlainToo`, the node also supports plaintext. */
async function certificates(name: string, isPlainToo = false): Promise<RenewedTls> {
  const folder = mkdtempSync(join(tmpdir(), "meridian-mixed-"));
  const identity = { platform: "shop", region: "eu-west", role: "node", name } as const;
  const pair = await issueCertificate(authority, { identity, hosts: ["127.0.0.1"] }, validity);
  const contents = { authority: authority.certificate, ...pair };
  const files = { authority: "", certificate: "", key: "" };
  for (const key of ["authority", "certificate", "key"] as const) {
    files[key] = join(folder, key);
    writeFileSync(files[key], contents[key]);
  }
  const watched = watchCertificates(
    files,
    (error) => expect.unreachable(error.message),
    isPlainToo ? () => undefined : undefined,
  );
  closing.push(() => {
    watched.close();
    rmSync(folder, { recursive: true });
  });
  return watched;
}

/** A node's TLS settings at each stage of the migration, in order. */
const steps = {
  "without certificates": () => Promise.resolve(undefined),
  "with certificates and plain text": (name: string) => certificates(name, true),
  "with certificates only": (name: string) => certificates(name),
} as const;
const pairs = Object.keys(steps).flatMap((from, at) =>
  Object.keys(steps).flatMap((to, place) => (Math.abs(at - place) < 2 ? [[from, to]] : [])),
) as [keyof typeof steps, keyof typeof steps][];

test.each(pairs)("a node %s reaches one %s", async (from, to) => {
  const member: PeerMember = {
    identity: { cluster: "eu-west", incarnation: 1, node: "n1" },
    handler: {
      onFrame: () => undefined,
      onPeerDown: () => undefined,
      onSnapshot: () => Promise.resolve({ installed: false, reason: "" }),
    },
    meet: () => ({ birth: "here" }),
    regionOf: () => "eu-west",
  };
  const reasons: string[] = [];
  const coordination = {
    session: () => ({ onFrame: () => undefined, onClose: () => undefined }),
    execute: () => ({ response: { create: { path: "/a" } } }),
    watch: () => ({ onClose: () => undefined }),
  };
  const server = await serve({
    listen: "127.0.0.1:0",
    coordination,
    peers: new Map([["eu-west", member]]),
    tls: await steps[to]("n1"),
    onRefusal: ({ reason }) => reasons.push(reason),
  });
  closing.push(() => server.close());
  const tls = from === "without certificates" ? undefined : await steps[from]("n2");
  const peers = createPeerTransport({
    identity: { cluster: "eu-west", incarnation: 1, node: "n2" },
    tls,
    resolve: () => server.address,
    onPeerDown: () => undefined,
  });
  const channel = openChannel(server.address, { tls });
  closing.push(
    () => peers.close(),
    () => channel.close(),
  );
  await peers.meet("n1", "birth");
  expect((await channel.execute({ get: { path: "/a" } })).response).toBeDefined();
  // A plaintext-only node reports the attempted TLS connection.
  const isTried = from !== "without certificates" && to === "without certificates";
  expect(reasons.length > 0).toBe(isTried);
});

test.each(pairs)("a node %s takes no client's room at one %s", async (from, to) => {
  const coordination = {
    session: () => ({ onFrame: () => undefined, onClose: () => undefined }),
    execute: () => ({ response: { create: { path: "/a" } } }),
    watch: () => ({ onClose: () => undefined }),
  };
  // The ledger keeps one of these two seats in reserve.
  const ledger = new Ledger({ nowMs: () => 0, defer: setImmediate });
  ledger.provide("connections", () => 2);
  const hold = ledger.hold.bind(ledger, () => ({ store: "", caller: "host" }));
  const admission = { flow: (owner: FlowOwner) => ({ ...admitAll.flow(owner), hold }) };
  const settings = { coordination: { ...coordination, admission }, tls: await steps[to]("n1") };
  const server = await serve({ listen: "127.0.0.1:0", ...settings });
  closing.push(() => server.close());
  const tls = await steps[from]("n2");
  const call = (isNode: boolean): Promise<unknown> => {
    const channel = openChannel(server.address, { tls, isNode });
    closing.push(() => channel.close());
    return channel.execute({ get: { path: "/a" } });
  };
  // The account is the process's, and may still hold connections of other tests.
  const { clients } = connectionAccount.look();
  await call(true);
  await expect.poll(() => connectionAccount.look().clients, waiting).toBeLessThanOrEqual(clients);
  await call(false);
  await expect(call(false)).rejects.toThrow(/OVERLOADED|REGION_UNAVAILABLE/);
  await call(true);
});

test("a door takes both kinds of clients as well", async () => {
  const served: boolean[] = [];
  const door = createSocketServer({
    tls: await certificates("n1", true),
    onSocket: (socket) => {
      served.push("encrypted" in socket);
      socket.end("here");
    },
    onRefusal: ({ reason }) => expect.unreachable(reason),
  });
  door.listen(0, "127.0.0.1");
  closing.push(() => door.close());
  await once(door, "listening");
  const plain = connect((door.address() as AddressInfo).port, "127.0.0.1");
  plain.write("ruok");
  expect(String((await once(plain, "data"))[0])).toBe("here");
  expect(served).toEqual([false]);
});
