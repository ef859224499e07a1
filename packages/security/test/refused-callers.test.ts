import "reflect-metadata";
import { KeyObject, webcrypto } from "node:crypto";
import { once } from "node:events";
import { connect, type IncomingHttpHeaders } from "node:http2";
import { type AddressInfo, createConnection } from "node:net";
import { text } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { X509CertificateGenerator } from "@peculiar/x509";
import { afterEach, expect, test } from "vitest";
import {
  createPeerTransport,
  createSocketServer,
  openChannel,
  type PeerMember,
  type Refusal,
  serve,
  type Server,
  type Tls,
} from "@meridian/transport";
import {
  createAuthority,
  issueCertificate,
  type KeyPair,
  serialAt,
  type Subject,
} from "../src/index.ts";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

const dayMs = 86_400_000;
const inDays = (days: number): Date => new Date(Date.now() + days * dayMs);
const validity = { from: new Date(), days: 30 };
const authority = await createAuthority("shop", validity);
/** A second CA with the same name as the first, as after running `certs init` twice. */
const stranger = await createAuthority("shop", validity);

async function issue(
  identity: Partial<Subject["identity"]> = {},
  { by = authority, hosts = ["127.0.0.1"], from = new Date() } = {},
): Promise<KeyPair> {
  const ann = { platform: "shop", region: "eu-west", role: "client", name: "ann" } as const;
  return issueCertificate(by, { identity: { ...ann, ...identity }, hosts }, { from, days: 5 });
}

async function signedByItself(): Promise<KeyPair> {
  const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: "CN=mallory",
    notAfter: inDays(5),
    signingAlgorithm: algorithm,
    keys: keys as CryptoKeyPair,
  });
  const key = KeyObject.from((keys as webcrypto.CryptoKeyPair).privateKey);
  return {
    certificate: certificate.toString("pem"),
    key: key.export({ type: "pkcs8", format: "pem" }).toString(),
  };
}

function tlsOf({ certificate, key }: KeyPair, roots: KeyPair = authority): Tls {
  const [root, own, secret] = [roots.certificate, certificate, key].map((pem) => Buffer.from(pem));
  return { authority: root as Buffer, certificate: own as Buffer, key: secret as Buffer };
}

const coordination = {
  session: () => ({ onFrame: () => undefined, onClose: () => undefined }),
  execute: () => ({ response: { create: { path: "/a" } }, servedBy: { node: "n1" } }),
  watch: () => ({ onClose: () => undefined }),
};
const admin = {
  status: () => ({ node: "n1" }),
  topology: () => ({}),
  transferLeadership: () => ({}),
};

/** Starts a node, and collects its reports of rejected callers. */
async function node(tls: Tls | undefined, peers?: ReadonlyMap<string, PeerMember>) {
  const refusals: Refusal[] = [];
  const onRefusal = (refusal: Refusal): void => void refusals.push(refusal);
  const services = { coordination, admin, ...(peers === undefined ? {} : { peers }) };
  const server = await serve({ listen: "127.0.0.1:0", ...services, tls, onRefusal });
  closing.push(() => server.close());
  return { server, refusals };
}

const secure = async (): Promise<Tls> => tlsOf(await issue({ role: "node", name: "n1" }));
const refusedByName = async (pair: Promise<KeyPair>) => ({
  node: await secure(),
  caller: await pair,
});

interface Case {
  readonly node: Tls | undefined;
  /** The caller's certificate, or undefined if it uses plaintext. */
  readonly caller: KeyPair | undefined;
  readonly roots?: KeyPair;
}

/** For each kind of failure: the setup, the caller's error, and the node's report if it differs. */
const kinds: Readonly<Record<string, readonly [() => Promise<Case>, RegExp, RegExp?]>> = {
  "plain text at a port with TLS": [
    async () => ({ node: await secure(), caller: undefined }),
    /UNAUTHENTICATED.*used plain text, but this port requires TLS; enable TLS in the client/,
  ],
  "TLS at a port in plain text": [
    async () => ({ node: undefined, caller: await issue() }),
    /the client uses TLS, but the node uses plain text; set `tls` on the node/,
    /did not send plain-text HTTP\/2 and may be using TLS: set `tls`/,
  ],
  "an expired certificate": [
    () => refusedByName(issue({}, { from: inDays(-10) })),
    /UNAUTHENTICATED.*certificate of "ann" expired on \d{4}-\d\d-\d\d; .*`meridian certs renew`/,
  ],
  "a certificate that is not valid yet": [
    () => refusedByName(issue({}, { from: inDays(10) })),
    /UNAUTHENTICATED.*certificate of "ann" is not valid before .* compare the clocks/,
  ],
  "a certificate from another authority": [
    () => refusedByName(issue({}, { by: stranger })),
    /UNAUTHENTICATED.*"ann" is signed by a CA .* not trust \("Meridian shop"\)/,
  ],
  "a certificate signed by itself": [
    () => refusedByName(signedByItself()),
    /UNAUTHENTICATED.*"mallory" is self-signed; the platform's CA must issue it/,
  ],
  "the certificate of an authority": [
    () => refusedByName(Promise.resolve(authority)),
    /UNAUTHENTICATED.*"Meridian shop" is not a client certificate; .*`meridian certs issue`/,
  ],
  "a certificate of another platform": [
    () => refusedByName(issue({ platform: "bank" })),
    /PERMISSION_DENIED.*meridian:\/\/bank\/eu-west\/client\/ann belongs to another platform .*shop/,
  ],
  "a certificate without an identity": [
    () => refusedByName(issue({ name: "not a name" })),
    /UNAUTHENTICATED.*contains no identity .*`meridian certs issue`/,
  ],
  "a certificate of the wrong role": [
    () => refusedByName(issue()),
    /PERMISSION_DENIED.*TransferLeadership requires an admin certificate, found .*\/ann/,
  ],
  "a node with an expired certificate": [
    async () => ({
      node: tlsOf(await issue({ role: "node" }, { from: inDays(-10) })),
      caller: await issue(),
    }),
    /the node's certificate has expired; replace it with `meridian certs renew`/,
    /aborted the TLS handshake; check that it trusts this node's certificate/,
  ],
  "a node with a certificate for another host": [
    async () => ({
      node: tlsOf(await issue({ role: "node" }, { hosts: ["a.example.net"] })),
      caller: await issue(),
    }),
    /valid for a\.example\.net, not for 127\.0\.0\.1; issue one with `--host 127\.0\.0\.1`/,
    /aborted the TLS handshake/,
  ],
  "a node whose authority the caller does not know": [
    async () => ({
      node: await secure(),
      caller: await issue({}, { by: stranger }),
      roots: stranger,
    }),
    /signed by a CA that this client does not trust; pass its root certificate/,
    /aborted the TLS handshake/,
  ],
};

test.each(Object.entries(kinds))(
  "%s: both sides say why",
  async (_, [make, told, reported = told]) => {
    const { node: tls, caller, roots } = await make();
    const { server, refusals } = await node(tls);
    const channel = openChannel(server.address, {
      tls: caller === undefined ? undefined : tlsOf(caller, roots),
    });
    closing.push(() => channel.close());
    const answer = channel.transferLeadership({ node: "n2" }, { deadlineMs: 10_000 });
    const error = await answer.then(
      () => undefined,
      (reason: Error) => reason,
    );
    expect(error?.message).toMatch(told);
    await expect
      .poll(() => refusals.map(({ reason }) => reason).join("\n"))
      .toMatch(plain(reported));
    expect(refusals[0]?.from).toBe("127.0.0.1");
  },
);

/** Calls a server at `localhost`, whose certificate has that name but no such host. */
async function callNamesake(role: "node" | "client", hosts: string[]): Promise<unknown> {
  const { server } = await node(tlsOf(await issue({ role, name: "localhost" }, { hosts })));
  const address = server.address.replace("127.0.0.1", "localhost");
  const channel = openChannel(address, { tls: tlsOf(await issue()) });
  closing.push(() => channel.close());
  return await channel.execute({ get: { path: "/a" } }, { deadlineMs: 10_000 });
}

test("a user who is named like a host cannot pose as its node", async () => {
  await expect(callNamesake("client", [])).rejects.toThrow(
    "no connection: the node's certificate is valid for no host, not for localhost",
  );
  await expect(callNamesake("client", ["127.0.0.1"])).rejects.toThrow(
    "valid for 127.0.0.1, not for localhost",
  );
  await expect(callNamesake("node", [])).resolves.toMatchObject({ servedBy: { node: "n1" } });
});

test("the report of a caller with the wrong role names the caller", async () => {
  const { server, refusals } = await node(await secure());
  const channel = openChannel(server.address, { tls: tlsOf(await issue()) });
  closing.push(() => channel.close());
  await expect(channel.transferLeadership({ node: "n2" })).rejects.toThrow("PERMISSION_DENIED");
  expect(refusals).toMatchObject([{ who: [expect.stringMatching(/\/client\/ann$/)] }]);
});

/**
 * Cases that only Meridian's own ports reject. Doors also identify callers by means other than
 * URIs.
 */
const ofMethods = new Set([
  "TLS at a port in plain text",
  "a certificate without an identity",
  "a certificate of the wrong role",
]);

test.each(Object.entries(kinds).filter(([kind]) => !ofMethods.has(kind)))(
  "%s: ports of other protocols refuse it as well, and report why",
  async (_, [make, told, reported = told]) => {
    const { node: current, caller, roots } = await make();
    if (current === undefined) throw new Error("a port without certificates refuses no caller");
    const reasons: string[] = [];
    const port = createSocketServer({
      tls: { current, onRenewal: () => () => undefined },
      onSocket: () => expect.unreachable("it was served"),
      onRefusal: ({ reason }) => void reasons.push(reason),
    });
    port.listen(0, "127.0.0.1");
    closing.push(() => port.close());
    await once(port, "listening");
    const to = { port: (port.address() as AddressInfo).port, host: "127.0.0.1" };
    const { authority: ca, certificate: cert, key } = tlsOf(caller ?? authority, roots);
    const socket =
      caller === undefined ? createConnection(to) : connectTls({ ...to, ca, cert, key });
    closing.push(() => socket.destroy());
    socket.on("error", () => undefined).resume();
    socket.write("ruok");
    await expect.poll(() => reasons.join("\n")).toMatch(plain(reported));
  },
);

/** Strips the error code from a pattern, since the node reports the error without it. */
function plain({ source }: RegExp): RegExp {
  return new RegExp(source.replace(/^[A-Z_]+\.\*/, ""));
}

test.each([
  [
    "n2",
    "us-west",
    /"n2" is in eu-west, but its certificate is for another region: .*us-west\/node\/n2/,
  ],
  ["n3", "eu-west", /"n2" presented the certificate of meridian:\/\/shop\/eu-west\/node\/n3/],
])("a member cannot join with the certificate of %s in %s", async (name, region, reason) => {
  const handler = {
    onFrame: () => expect.unreachable("a stranger was heard"),
    onPeerDown: () => undefined,
    onSnapshot: () => Promise.resolve({ installed: false, reason: "" }),
  };
  const member: PeerMember = {
    identity: { cluster: "eu-west", incarnation: 1, node: "n1" },
    handler,
    meet: () => ({}),
    regionOf: () => "eu-west",
  };
  const { server, refusals } = await node(await secure(), new Map([["eu-west", member]]));
  const peers = createPeerTransport({
    identity: { cluster: "eu-west", incarnation: 1, node: "n2" },
    tls: tlsOf(await issue({ role: "node", name, region })),
    resolve: () => server.address,
    onPeerDown: () => undefined,
  });
  closing.push(() => peers.close());
  await expect(peers.meet("n1", "birth")).rejects.toThrow(reason);
  expect(refusals[0]?.reason).toMatch(reason);
});

test("every service refuses a caller without a certificate, even health", async () => {
  const { server, refusals } = await node(await secure());
  const paths = [
    "/meridian.v1.Coordination/Execute",
    "/grpc.health.v1.Health/Check",
    "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
  ];
  const statuses = paths.map(async (path) => {
    const session = connect(`https://${server.address}`, { ca: authority.certificate });
    closing.push(() => session.destroy());
    const stream = session.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      te: "trailers",
    });
    return new Promise((resolve) => {
      const note = ({ "grpc-status": status }: IncomingHttpHeaders): void => {
        if (status !== undefined) resolve(status);
      };
      stream.on("response", note).on("trailers", note).resume();
    });
  });
  expect(await Promise.all(statuses)).toEqual(["16", "16", "16"]);
  expect(refusals[0]?.reason).toMatch(/presented no certificate, but this port requires one/);
});

/** Connects, starts a handshake and stalls. Resolves when the server closes the connection. */
function dawdle({ port }: Server, bytes: readonly number[]): Promise<unknown> {
  const socket = createConnection(port, "127.0.0.1", () => socket.write(Buffer.from(bytes)));
  closing.push(() => socket.destroy());
  socket.on("error", () => undefined);
  socket.resume();
  return once(socket, "close");
}

test.each([[[]], [[0x16, 3, 1]]])(
  "unfinished handshakes (%j) are bounded in number and time",
  async (bytes) => {
    const tls = await secure();
    const limits = { handshakesMax: 2, handshakeMs: 60_000 };
    const few = await serve({ listen: "127.0.0.1:0", coordination, tls, limits });
    closing.push(() => few.close());
    const first = dawdle(few, bytes);
    for (let more = 0; more < 2; more += 1) void dawdle(few, bytes);
    await first;
    const channel = openChannel(few.address, { tls: tlsOf(await issue()) });
    closing.push(() => channel.close());
    expect((await channel.execute({ create: { path: "/a" } })).servedBy?.node).toBe("n1");

    const reasons: string[] = [];
    const hasty = await serve({
      listen: "127.0.0.1:0",
      coordination,
      tls,
      limits: { handshakeMs: 20 },
      onRefusal: ({ reason }) => reasons.push(reason),
    });
    closing.push(() => hasty.close());
    await dawdle(hasty, bytes);
    expect(reasons[0]).toBe("the TLS handshake timed out");
  },
);

test("a token stands in for a certificate, but not for that of a node", async () => {
  const tokens = { verify: () => Promise.resolve(["user:ann"]) };
  const tls = await secure();
  const server = await serve({ listen: "127.0.0.1:0", coordination, admin, tls, tokens });
  closing.push(() => server.close());
  const channel = openChannel(server.address, {
    tls: { authority: tls.authority },
    bearer: () => "token",
  });
  closing.push(() => channel.close());
  expect((await channel.execute({ create: { path: "/a" } })).servedBy?.node).toBe("n1");
  const changing = channel.transferLeadership({ node: "n2" });
  await expect(changing).rejects.toThrow(
    /PERMISSION_DENIED.*requires the admin role; user:ann is not in/,
  );
});

test("a port of HTTP tells refused callers why, and takes no HTTP/2 if it cannot", async () => {
  const current = await secure();
  const port = createSocketServer({
    tls: { current, onRenewal: () => () => undefined },
    onSocket: (socket) => socket.end("HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n"),
    onRefusal: () => undefined,
    takesHttp2: false,
  });
  port.listen(0, "127.0.0.1");
  closing.push(() => port.close());
  await once(port, "listening");
  const to = { port: (port.address() as AddressInfo).port, host: "127.0.0.1" };
  const ask = async (shown: object): Promise<string> => {
    const offered = { ALPNProtocols: ["h2", "http/1.1"], ca: authority.certificate };
    const socket = connectTls({ ...to, ...offered, ...shown });
    closing.push(() => socket.destroy());
    socket.write("GET / HTTP/1.1\r\nhost: n1\r\n\r\n");
    return text(socket);
  };
  const { certificate: cert, key } = await issue();
  expect(await ask({ cert, key })).toContain("204 No Content");
  expect(await ask({})).toMatch(
    /403 Forbidden[^]*presented no certificate, but this port requires one/,
  );
});

test("a look at a node's serial number is no refusal", async () => {
  const { server, refusals } = await node(await secure());
  const tls = tlsOf(await issue());
  for (let look = 0; look < 20; look += 1)
    expect(await serialAt(server.address, tls)).toMatch(/^[0-9A-F]+$/);
  const channel = openChannel(server.address, { tls });
  closing.push(() => channel.close());
  await channel.status({ deadlineMs: 5_000 });
  expect(refusals).toEqual([]);
});
