/** An intermediate CA that is trusted without its root, at both kinds of port and in clients. */
import "reflect-metadata";
import { KeyObject, webcrypto } from "node:crypto";
import { connect } from "node:tls";
import * as x509 from "@peculiar/x509";
import { DoorPort, openChannel, type RenewedTls, serve, type Tls } from "@meridian/transport";
import { describe, expect, onTestFinished, test } from "vitest";

const host = "127.0.0.1";
const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const dayMs = 86_400_000;

interface Holder {
  readonly name: string;
  readonly key: webcrypto.CryptoKey;
  readonly pem: string;
}

/** Issues a certificate, which is a CA's unless its name is `leaf`. */
async function issue(name: string, by?: Holder, days = 1, ...more: x509.Extension[]) {
  const { privateKey, publicKey } = await webcrypto.subtle.generateKey(algorithm, true, ["sign"]);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: `CN=${name}`,
    issuer: `CN=${by?.name ?? name}`,
    notBefore: new Date(Date.now() - 2 * dayMs),
    notAfter: new Date(Date.now() + days * dayMs),
    signingAlgorithm: algorithm,
    signingKey: by?.key ?? privateKey,
    publicKey,
    extensions: [
      new x509.BasicConstraintsExtension(name !== "leaf", undefined, true),
      new x509.SubjectAlternativeNameExtension([{ type: "ip", value: host }]),
      ...more,
    ],
  });
  return { name, key: privateKey, pem: `${certificate.toString("pem")}\n` };
}

const fileOf = (all: readonly Holder[]): Buffer => Buffer.from(all.map(({ pem }) => pem).join(""));

async function tlsOf(by: Holder, trusted: readonly Holder[], sent = [by]): Promise<Tls> {
  const leaf = await issue("leaf", by);
  const key = Buffer.from(KeyObject.from(leaf.key).export({ type: "pkcs8", format: "pem" }));
  return { authority: fileOf(trusted), certificate: fileOf([leaf, ...sent]), key };
}

const company = await issue("company");
const [team, sister] = [await issue("team", company), await issue("sister", company)];

/** Each opens a port, and returns a function that tells whether a caller is served. */
const ports = {
  async node(own: RenewedTls) {
    const admin = { status: () => ({}), topology: () => ({}), transferLeadership: () => ({}) };
    const server = await serve({ listen: `${host}:0`, admin, tls: own });
    onTestFinished(() => server.close());
    return (tls: Tls): Promise<boolean> => {
      const channel = openChannel(server.address, { tls });
      onTestFinished(() => channel.close());
      return channel.status().then(Boolean, () => false);
    };
  },
  async door(tls: RenewedTls) {
    const port = new DoorPort((socket) => socket.end("served"), { tls, onRefusal: () => {} });
    await port.listen(host, 0);
    onTestFinished(() => port.close());
    return ({ authority: ca, certificate: cert, key }: Tls): Promise<boolean> => {
      const socket = connect({ host, port: port.number, ca, cert, key }).on("error", () => {});
      return new Promise((end) => socket.on("data", () => end(true)).on("close", () => end(false)));
    };
  },
};

function renewable(current: Tls) {
  const listeners = new Set<(tls: Tls) => void>();
  return {
    current,
    onRenewal(listener: (tls: Tls) => void) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    renew(next: Tls): void {
      this.current = next;
      for (const listener of listeners) listener(next);
    },
  };
}

describe.each(["node", "door"] as const)("the port of a %s", (kind) => {
  test("serves the callers of its intermediate CA only, also after a renewal", async () => {
    const own = renewable(await tlsOf(team, [team]));
    const serves = await ports[kind](own);
    const callers = await Promise.all([
      ...[[], [team], [team, company]].map((sent) => tlsOf(team, [company], sent)),
      tlsOf(sister, [company], [sister, company]),
    ]);
    expect(await Promise.all(callers.map(serves))).toEqual([true, true, true, false]);
    own.renew(await tlsOf(team, [sister]));
    expect(await Promise.all(callers.map(serves))).toEqual([false, false, false, true]);
  });

  test("refuses the callers of an intermediate CA that expired, or is for servers", async () => {
    const use = new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]);
    const all = [team, await issue("old", company, -1), await issue("web", company, 1, use)];
    const serves = await ports[kind](renewable(await tlsOf(team, all)));
    const served = all.map(async (by) => serves(await tlsOf(by, [company])));
    expect(await Promise.all(served)).toEqual([true, false, false]);
  });

  test("completes its own chain from a file that has the root", async () => {
    const squad = await issue("squad", team);
    const serves = await ports[kind](renewable(await tlsOf(squad, [squad, team, company], [])));
    expect(await serves(await tlsOf(team, [company]))).toBe(true);
  });
});

test("a client trusts the nodes of its intermediate CA only", async () => {
  const serves = await ports.node(renewable(await tlsOf(team, [company])));
  expect(await serves(await tlsOf(team, [team]))).toBe(true);
  expect(await serves(await tlsOf(team, [sister]))).toBe(false);
});
