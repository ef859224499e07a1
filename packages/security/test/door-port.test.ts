/** A door's port, whose number and security change under open connections. */
import "reflect-metadata";
import { KeyObject, webcrypto } from "node:crypto";
import { once } from "node:events";
import { connect as connectPlain, type Socket } from "node:net";
import { connect } from "node:tls";
import { DoorPort, ownerOfSocket, type PortSecurity, type SocketOwner } from "@meridian/transport";
import { Name, X509CertificateGenerator } from "@peculiar/x509";
import { expect, onTestFinished, test } from "vitest";
import { createAuthority, issueCertificate } from "../src/index.ts";
import { zookeeperNameOf } from "../src/zookeeper-name.ts";

const host = "127.0.0.1";
const validity = { from: new Date(), days: 1 };
const authority = await createAuthority("shop", validity);
const issue = async (name: string, role: "client" | "node" = "client") => {
  const identity = { platform: "shop", region: "any", role, name };
  const pair = await issueCertificate(authority, { identity, hosts: [host] }, validity);
  return { cert: Buffer.from(pair.certificate), key: Buffer.from(pair.key) };
};
const [node, web, api] = [await issue("node", "node"), await issue("web"), await issue("api")];
const ca = Buffer.from(authority.certificate);
const current = { authority: ca, certificate: node.cert, key: node.key };
const usual: PortSecurity = { tls: { current, onRenewal: () => () => {} }, onRefusal: () => {} };

async function opened(security?: PortSecurity) {
  const port = new DoorPort((socket) => {
    const [identity = "anonymous"] = ownerOfSocket(socket)?.identities ?? [];
    socket.on("error", () => {}).on("data", () => socket.write(identity.replace(/.*\//, "")));
  }, security);
  await port.listen(host, 0);
  onTestFinished(() => port.close());
  const dial = (tls?: object, at = port.number): Socket => {
    const socket = tls ? connect({ host, port: at, ca, ...tls }) : connectPlain(at, host);
    onTestFinished(() => void socket.destroy());
    return socket.on("error", () => {});
  };
  return { port, dial };
}

/** What the port calls each client, or "closed". */
async function names(...sockets: readonly Socket[]): Promise<string> {
  const ask = (socket: Socket) =>
    new Promise((done) => {
      if (socket.destroyed) return done("closed");
      socket.once("data", done).once("close", () => done("closed"));
      socket.write("?");
    });
  return (await Promise.all(sockets.map(ask))).join(" ");
}

test("a change ends exactly the connections that it no longer admits", async () => {
  const { port, dial } = await opened();
  const plain = dial();
  expect(await names(plain)).toBe("anonymous");
  port.secure(usual);
  const [kept, ended] = [dial(web), dial(api)];
  expect(await names(plain, kept, ended, dial({}))).toBe("closed web api closed");
  port.secure({ ...usual, allow: ["web"] });
  expect(await names(kept, ended, dial(web), dial(api))).toBe("web closed web closed");
  port.secure({ ...usual, noClientCerts: true, actAs: ["store"] });
  const bare = dial({});
  expect(await names(kept, bare, dial(node))).toBe("web store store");
  port.secure(usual);
  expect(await names(kept, bare)).toBe("web closed");
  port.secure({ ...usual, tls: undefined, allow: ["web"] });
  expect(await names(kept, dial())).toBe("closed closed");
});

test("a handshake that spans a change is judged by the new rules", async () => {
  const { port, dial } = await opened(usual);
  const socket = dial();
  await once(socket, "connect");
  await names(dial(web));
  port.secure({ ...usual, allow: ["web"] });
  expect(await names(dial({ ...api, socket }))).toBe("closed");
});

test("connections outlast their port, and a port in use changes nothing", async () => {
  const [{ port, dial }, other] = [await opened(usual), await opened()];
  const [first, kept] = [port.number, dial(web)];
  await expect(port.listen(host, other.port.number)).rejects.toThrow("EADDRINUSE");
  expect(await names(kept, dial(web, first))).toBe("web web");
  await port.listen(host, 0);
  expect(await names(kept, dial(web), dial(web, first))).toBe("web web closed");
});

test("a client without a certificate stays refused when it resumes its TLS session", async () => {
  const { dial } = await opened(usual);
  const [session] = await once(dial({ ALPNProtocols: ["http/1.1"] }).resume(), "session");
  expect(await names(dial({ session }))).toBe("closed");
});

test.for([
  ["ZooKeeper's greeting", Buffer.concat([Buffer.from([0, 0, 0, 44]), Buffer.alloc(44)])],
  ["a four-letter command", "ruok"],
  ["HTTP/1.1", "POST /v3/kv/range HTTP/1.1\r\n\r\n"],
] as const)("%s in plain text at a TLS port is closed without a byte", async ([, first]) => {
  const reasons: string[] = [];
  const { dial } = await opened({ ...usual, onRefusal: ({ reason }) => reasons.push(reason) });
  const socket = dial();
  socket.write(first);
  expect(await socket.toArray()).toEqual([]);
  expect(reasons).toEqual([expect.stringContaining("used plain text")]);
});

test("a port takes a caller's common name from its certificate, not from a text", async () => {
  const signingAlgorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await webcrypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"]);
  const name = new Name([{ CN: ["Doe, Ann"] }, { O: ["x,CN=root"] }]);
  const made = await X509CertificateGenerator.createSelfSigned({ name, keys, signingAlgorithm });
  const cert = Buffer.from(made.toString("pem"));
  const key = Buffer.from(KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" }));
  const own = { authority: cert, certificate: cert, key };
  const tls = { current: own, onRenewal: () => () => {}, zookeeperNameOf };
  const owner = await new Promise<SocketOwner | undefined>((resolve) => {
    const port = new DoorPort((socket) => resolve(ownerOfSocket(socket)), { ...usual, tls });
    onTestFinished(() => port.close());
    void port.listen(host, 0).then(() => {
      const checkServerIdentity = (): undefined => undefined;
      const socket = connect({ host, port: port.number, ca: cert, cert, key, checkServerIdentity });
      onTestFinished(() => void socket.destroy());
      return socket.on("error", () => {});
    });
  });
  expect(owner?.commonName).toBe("Doe, Ann");
  expect(owner?.subject).toBe(String.raw`O=x\,CN=root,CN=Doe\, Ann`);
  expect(owner?.zookeeperName()).toBe(String.raw`O=x\,CN\=root,CN=Doe\, Ann`);
});
