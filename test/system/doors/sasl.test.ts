/** Real clients authenticate with SASL to a door, and to Debian's ZooKeeper as a control. */
import { execFile, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { java, zookeeperClassPath, zookeeperInstallation } from "@meridian/bench";
import { afterAll, beforeAll, expect, test } from "vitest";

import { hasZookeeper, ZookeeperServer } from "../../zookeeper/zookeeper-server.ts";
import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { ZookeeperFrames } from "../support/zookeeper-frames.ts";

const python = "/usr/bin/python3";
const hasKazoo = spawnSync(python, ["-c", "import kazoo, puresasl"]).status === 0;
const passwords = { ann: "pw", bob: "pä:ß €", cleo: "größe", admin: "secret" };
const superDigest = `root:${createHash("sha1").update("root:secret").digest("base64")}`;
const digestModule = "org.apache.zookeeper.server.auth.DigestLoginModule required";

let scratch: Scratch;
let cluster: Cluster;
let control: ZookeeperServer | undefined;
let door: string;

beforeAll(async () => {
  scratch = new Scratch("sasl");
  door = `127.0.0.1:${await claimPorts("servers")}`;
  const users = Object.entries(passwords);
  const saslUsers = written("users", users.map((user) => user.join(":")).join("\n"));
  const zookeeper = { listen: door, saslUsers, superUser: "admin", superDigest };
  cluster = await Cluster.start(scratch, 1, { doors: { zookeeper }, log: { level: "trace" } });
  if (!hasZookeeper) return;
  const options = users.map(([user, password]) => `user_${user}="${password}"`).join(" ");
  const properties = {
    "java.security.auth.login.config": written(
      "server.jaas",
      `Server { ${digestModule} ${options}; };`,
    ),
    "zookeeper.authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
    "zookeeper.superUser": "admin",
    "zookeeper.DigestAuthenticationProvider.superDigest": superDigest,
  };
  control = await ZookeeperServer.start(scratch, { properties });
});

afterAll(async () => {
  await control?.[Symbol.asyncDispose]();
  await cluster?.[Symbol.asyncDispose]();
  await scratch[Symbol.asyncDispose]();
});

test("a Java client logs in with JAAS, and again after a reconnect", async (context) => {
  context.skip(!hasZookeeper, `needs ZooKeeper: ${zookeeperInstallation}`);
  const sections = {
    Ann: ["ann", "pw"],
    Cleo: ["cleo", "größe"],
    Admin: ["admin", "secret"],
    Wrong: ["ann", "px"],
  };
  const jaas = Object.entries(sections).map(([name, [user, password]]) => {
    return `${name} { ${digestModule} username="${user}" password="${password}"; };`;
  });
  const login = `-Djava.security.auth.login.config=${written("client.jaas", jaas.join("\n"))}`;
  const source = join(import.meta.dirname, "sasl-client.java");
  await expectOfBoth(
    java,
    [
      "-cp",
      zookeeperClassPath,
      "-XX:TieredStopAtLevel=1",
      login,
      "-Dzookeeper.fips-mode=false",
      source,
    ],
    [
      "Ann: SyncConnected SaslAuthenticated",
      "list: sasl:ann",
      "reconnect: [Disconnected, SyncConnected, SaslAuthenticated]",
      "owner: hers",
      "Cleo: SyncConnected SaslAuthenticated",
      "other user: NOAUTH",
      "Admin: SyncConnected SaslAuthenticated",
      "identities: [ip:127.0.0.1, sasl:admin, super:]",
      "watch: NodeDataChanged",
      "Wrong: SyncConnected AuthFailed",
      "wrong password: AUTHFAILED",
    ],
  );
});

test("kazoo logs in, and only the super users pass the lists of others", async (context) => {
  context.skip(!hasZookeeper, `needs ZooKeeper: ${zookeeperInstallation}`);
  context.skip(!hasKazoo, "needs kazoo: apt-get install python3-kazoo python3-pure-sasl");
  await expectOfBoth(
    python,
    [join(import.meta.dirname, "sasl-client.py")],
    [
      "list: ['sasl:ann']",
      "owner: hers",
      "owner after a reconnect: hers",
      "other user: NoAuthError",
      "anonymous: NoAuthError",
      "gift: /gift",
      "gift read: x",
      "super user: hers",
      "super digest: hers",
      "other digest: NoAuthError",
      "digest named as the super user: NoAuthError",
      "wrong password: LOST",
      "unknown user: LOST",
    ],
  );
});

test("Kerberos is refused, and the log says so", async () => {
  using client = await ZookeeperFrames.open(door);
  const [sasl, authFailed] = [102, -115];
  // The start of a GSSAPI token: its tag, its length and the Kerberos 5 OID.
  const token = Buffer.from("600b06092a864886f712010202", "hex");
  expect(await client.ask(sasl, token.byteLength, token)).toBe(authFailed);
  await logged("Kerberos (GSSAPI) is not supported");
});

test("a changed file is read again, and no password reaches the log", async () => {
  written("users", "ann:pw\nmarked-password-31c7\n");
  await logged("line 2 is not USER:PASSWORD");
  expect(cluster.nodes[0]?.output).not.toMatch(/marked-password|größe|pä:ß|root:/);
});

function written(name: string, text: string): string {
  const path = join(scratch.path, name);
  writeFileSync(path, text);
  return path;
}

async function logged(text: string): Promise<void> {
  await until(
    `the log says "${text}"`,
    20_000,
    () => cluster.nodes[0]?.output.includes(text) || undefined,
  );
}

async function expectOfBoth(
  program: string,
  args: readonly string[],
  lines: readonly string[],
): Promise<void> {
  const linesAt = async (address = ""): Promise<readonly string[]> => {
    const { stdout } = await promisify(execFile)(program, [...args, address]);
    return stdout.trim().split("\n");
  };
  const [zookeeper, meridian] = await Promise.all([linesAt(control?.address), linesAt(door)]);
  expect({ zookeeper, meridian }).toEqual({ zookeeper: lines, meridian: lines });
}
