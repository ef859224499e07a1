import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { type Identity, openChannel, serve, type Tls } from "@meridian/transport";
import {
  createAuthority,
  issueCertificate,
  type KeyPair,
  readCertificates,
  type TlsFiles,
  watchCertificates,
} from "../src/index.ts";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

const validity = { from: new Date(), days: 30 };
const hosts = ["localhost", "127.0.0.1"];

function directory(): string {
  const path = mkdtempSync(join(tmpdir(), "certificates-"));
  closing.push(() => rmSync(path, { recursive: true }));
  return path;
}

/** Writes each file atomically, as `certs` does. */
function store(path: string, name: string, roots: string, pair: KeyPair): TlsFiles {
  const files = {
    authority: join(path, `${name}-ca.pem`),
    certificate: join(path, `${name}.pem`),
    key: join(path, `${name}.key`),
  };
  const texts = { authority: roots, ...pair };
  for (const kind of ["key", "certificate", "authority"] as const) {
    writeFileSync(`${files[kind]}.part`, texts[kind]);
    renameSync(`${files[kind]}.part`, files[kind]);
  }
  return files;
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

async function platform(name: string) {
  const authority = await createAuthority(name, validity);
  const path = directory();
  const issue = async (role: Identity["role"], subject: string) => {
    const identity = { platform: name, region: "eu-west", role, name: subject };
    const pair = await issueCertificate(authority, { identity, hosts }, validity);
    return store(path, subject, authority.certificate, pair);
  };
  return { authority, path, issue };
}

test("a certificate decides which methods its owner may call", async () => {
  const { issue, authority, path } = await platform("shop");
  const server = await serve({
    listen: "127.0.0.1:0",
    coordination,
    admin,
    tls: readCertificates(await issue("node", "n1")),
  });
  closing.push(() => server.close());
  const call = async (files: TlsFiles) => {
    const channel = openChannel(server.address, { tls: readCertificates(files) });
    closing.push(() => channel.close());
    const code = (work: Promise<unknown>) =>
      work.then(
        () => "ok",
        (error: { code: string }) => error.code,
      );
    return [
      await code(channel.execute({ create: { path: "/a" } })),
      await code(channel.status()),
      await code(channel.transferLeadership({ node: "n2" })),
    ];
  };
  expect(await call(await issue("client", "shop-app"))).toEqual(["ok", "ok", "PERMISSION_DENIED"]);
  expect(await call(await issue("admin", "ann"))).toEqual(["ok", "ok", "ok"]);
  const identity = { platform: "bank", region: "eu-west", role: "admin", name: "eve" } as const;
  const foreign = await issueCertificate(authority, { identity, hosts }, validity);
  const denied = await call(store(path, "eve", authority.certificate, foreign));
  expect(denied).toEqual(["PERMISSION_DENIED", "PERMISSION_DENIED", "PERMISSION_DENIED"]);
});

test("the next connection uses renewed certificates and roots, without a restart", async () => {
  const { issue, authority, path } = await platform("shop");
  const files = await issue("node", "n1");
  const old = await issue("client", "old");
  const tls = watchCertificates(files, (error) => expect.unreachable(error.message));
  closing.push(() => tls.close());
  const server = await serve({ listen: "127.0.0.1:0", coordination, tls });
  closing.push(() => server.close());
  const next = await createAuthority("shop", validity);
  const renewed = new Promise((resolve) => tls.onRenewal(resolve));
  const identityOf = (role: Identity["role"], name: string): Identity => ({
    platform: "shop",
    region: "eu-west",
    role,
    name,
  });
  const node = { identity: identityOf("node", "n1"), hosts };
  const both = authority.certificate + next.certificate;
  store(path, "n1", both, await issueCertificate(authority, node, validity));
  await renewed;
  const client = { identity: identityOf("client", "new"), hosts: [] };
  const ofNext = store(path, "new", both, await issueCertificate(next, client, validity));
  for (const each of [old, ofNext]) {
    const channel = openChannel(server.address, { tls: readCertificates(each) });
    closing.push(() => channel.close());
    expect((await channel.execute({ create: { path: "/a" } })).servedBy?.node).toBe("n1");
  }
});

test("a connection ends when its authority is no longer trusted", async () => {
  const { issue, authority, path } = await platform("shop");
  const next = await createAuthority("shop", validity);
  const files = await issue("node", "n1");
  const listeners: ((tls: Tls) => void)[] = [];
  const current = readCertificates(files);
  const tls = {
    current,
    onRenewal: (listener: (tls: Tls) => void) => (listeners.push(listener), () => undefined),
  };
  const reasons: string[] = [];
  const onRefusal = ({ reason }: { reason: string }): void => void reasons.push(reason);
  const server = await serve({ listen: "127.0.0.1:0", coordination, tls, onRefusal });
  closing.push(() => server.close());
  const identity = { platform: "shop", region: "eu-west", role: "client", name: "new" } as const;
  const pair = await issueCertificate(next, { identity, hosts }, validity);
  const both = authority.certificate + next.certificate;
  const renew = (roots: string): void => {
    for (const tell of listeners) tell({ ...current, authority: Buffer.from(roots) });
  };
  renew(both);
  const ended: string[] = [];
  for (const each of [await issue("client", "old"), store(path, "new", both, pair)]) {
    const channel = openChannel(server.address, { tls: readCertificates(each) });
    closing.push(() => channel.close());
    channel.session({ onFrame: () => undefined, onClose: () => ended.push(each.certificate) });
    await channel.execute({ create: { path: "/a" } });
  }
  renew(both);
  renew(next.certificate);
  await expect.poll(() => ended).toEqual([join(path, "old.pem")]);
  expect(reasons).toEqual([expect.stringContaining('"old" is signed by a CA')]);
});

test("certificates saved with a byte order mark are read", async () => {
  const files = await (await platform("shop")).issue("node", "n1");
  const { certificate, key } = readCertificates(files);
  for (const file of Object.values(files))
    writeFileSync(file, `\u{feff}${readFileSync(file, "utf8")}`);
  expect(readCertificates(files)).toMatchObject({ certificate, key });
});

test("a file that cannot be used is named", async () => {
  const { issue, path } = await platform("shop");
  const files = await issue("node", "n1");
  const other = await issue("node", "n2");
  const text = join(path, "notes.txt");
  writeFileSync(text, "hello");
  expect(() => readCertificates({ ...files, key: other.key })).toThrow(
    `${other.key} is not the private key of the certificate in ${files.certificate}`,
  );
  expect(() => readCertificates({ ...files, certificate: text })).toThrow("no certificate in PEM");
  expect(() => readCertificates({ ...files, key: join(path, "none") })).toThrow("cannot read");
});
