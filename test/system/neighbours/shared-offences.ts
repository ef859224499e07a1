import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { connect as connectSdk } from "@meridian/client";
import { openSession } from "../stores/zookeeper-client.ts";
import { times } from "./etcd-wire.ts";
import { call, dial } from "./neighbours.ts";
import { caps, type Offence, type Offences, type Scene } from "./offence.ts";

/** Opens connections that stay silent, or send a greeting first. */
async function leakConnections({ address, refused }: Scene, greeting: string): Promise<void> {
  const [host, port] = address.split(":");
  for (let count = 1; count <= 10 * caps.descriptors; count += 1) {
    const socket = connect(Number(port), host).on("error", () => undefined);
    socket.resume().once("close", () => refused("the connection was closed"));
    socket.write(greeting, "latin1");
    if (count % 100 === 0) await sleep(20);
  }
}

const http2Greeting = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";

function leaking(protocol: Offence["protocol"], greeting: string): Offence {
  return {
    protocol,
    resources: ["connections", "sessions"],
    refusal: /closed/,
    only: "leader",
    misbehave: (scene) => leakConnections(scene, greeting),
  };
}

/** Repeats a call in each of many lanes for a time, and reports what it throws. */
async function repeat(
  { refused }: Scene,
  { lanes, forMs, isEndedByRefusal }: { lanes: number; forMs: number; isEndedByRefusal?: boolean },
  once: (count: number, lane: number) => Promise<unknown>,
): Promise<void> {
  let [untilMs, count] = [performance.now() + forMs, 0];
  const run = async (_: unknown, lane: number): Promise<void> => {
    while (performance.now() < untilMs) {
      await once((count += 1), lane).catch(({ message }: Error) => {
        refused(message);
        // It goes on for a while, as a program that ignores errors does.
        if (isEndedByRefusal) untilMs = Math.min(untilMs, performance.now() + 2_000);
      });
    }
  };
  await Promise.all(Array.from({ length: lanes }, run));
}

const untilFull = { forMs: 80_000, isEndedByRefusal: true };

/** Puts a hundred keys in one transaction. */
function putMany(line: ReturnType<typeof dial>, count: number, more: object = {}) {
  const success = Array.from({ length: 100 }, (_, at) => {
    return { request_put: { key: `/k${count % 10}/${count}-${at}`, value: "", ...more } };
  });
  return call(line, "Txn", { success });
}

function floodingWrites(lanes: number, bytes: number): Offence {
  return {
    protocol: "etcd",
    resources: ["writes"],
    async misbehave(scene) {
      const lines = Array.from({ length: Math.ceil(lanes / 100) }, () => dial(scene.address));
      const put = { key: "/k", value: "x".repeat(bytes) };
      await repeat(scene, { lanes, forMs: 5_000 }, (_, lane) => {
        return call(lines[lane % lines.length]!, "Put", put);
      });
    },
  };
}

async function mustAsk(...[session, ...asked]: Asked): Promise<void> {
  const result = await session.ask(...asked);
  if (!Array.isArray(result)) throw new Error(`error ${String(result)}`);
}
type Session = Awaited<ReturnType<typeof openSession>>;
type Asked = [Session, ...Parameters<Session["ask"]>];

/** Offences against what all ports share: descriptors, the log and the tree. */
export const sharedOffences: Offences = {
  "leaks connections to an etcd door": leaking("etcd", http2Greeting),
  "leaks connections to a ZooKeeper door": leaking("zookeeper", ""),
  "leaks connections to the native port": leaking("native", http2Greeting),
  "guesses passwords": {
    protocol: "etcd",
    resources: ["logins"],
    async undo(address) {
      using line = dial(address);
      const { token } = await call(line, "Authenticate", { name: "root", password: "example" });
      await call(line, "AuthDisable", {}, String(token));
    },
    refusal: /too many requests/,
    async misbehave(scene) {
      const admin = dial(scene.address);
      await call(admin, "UserAdd", { name: "root", password: "example" });
      await call(admin, "RoleAdd", { name: "root" });
      await call(admin, "UserGrantRole", { user: "root", role: "root" });
      await call(admin, "AuthEnable", {});
      const lines = Array.from({ length: 100 }, () => dial(scene.address));
      await repeat(scene, { lanes: 10_000, forMs: 3_000 }, (count, lane) => {
        return call(lines[lane % 100]!, "Authenticate", { name: "root", password: `${count}` });
      });
    },
  },
  "floods the log with small writes": floodingWrites(5_000, 100),
  "floods the log with large writes": floodingWrites(1_000, 15_000),
  "fills the tree with keys, and deletes them in one call": {
    protocol: "etcd",
    resources: ["data"],
    refusal: /delete the range in parts/,
    only: "leader",
    async misbehave(scene) {
      const line = dial(scene.address);
      await repeat(scene, { lanes: 4, ...untilFull }, (count) => putMany(line, count));
      const remove = (key: string, end: string) =>
        call(line, "DeleteRange", { key, range_end: end });
      await remove("/k", "/l").catch(({ message }: Error) => scene.refused(message));
      // The parts take turns, and one that has waited for too long is refused.
      const removePart = (part: number): Promise<unknown> =>
        remove(`/k${part}/`, `/k${part}0`).catch((error: Error) => {
          if (error.message.includes("too many requests")) return removePart(part);
          throw error;
        });
      await Promise.all(times(10, removePart));
    },
  },
  "guards its writes with a compare of all its keys": {
    protocol: "etcd",
    resources: ["time"],
    async misbehave(scene) {
      const line = dial(scene.address);
      for (let count = 0; count < 300; count += 1) await putMany(line, count);
      const compare = [{ key: "/k", range_end: "/l", target: "MOD", result: "GREATER" }];
      const success = [{ request_put: { key: "/guarded" } }];
      void repeat(scene, { lanes: 100, forMs: 60_000 }, () =>
        call(line, "Txn", { compare, success }),
      );
      await sleep(5_000);
    },
  },
  "gives all its keys one lease, and revokes it": {
    protocol: "etcd",
    resources: ["data"],
    refusal: /one lease or session/,
    only: "forwarder",
    async misbehave(scene) {
      const line = dial(scene.address);
      const { ID } = await call(line, "LeaseGrant", { TTL: 600 });
      await repeat(scene, { lanes: 4, ...untilFull }, (at) => putMany(line, at, { lease: ID }));
      await call(line, "LeaseRevoke", { ID });
    },
  },
  "fills the tree with access control lists": {
    protocol: "zookeeper",
    resources: ["data"],
    refusal: /error -1$/,
    only: "leader",
    async misbehave(scene) {
      const session = await openSession(scene.address);
      const acl = Array.from({ length: 100 }, (_, at) => [31, "digest", `${at}:${"x".repeat(99)}`]);
      await repeat(scene, { lanes: 1, ...untilFull }, (count) => {
        return mustAsk(session, "create", `/k${count}`, "", acl, 1);
      });
      await session.ask("closeSession");
    },
  },
  "gives one session all its znodes, and closes it": {
    protocol: "zookeeper",
    resources: ["data"],
    refusal: /error -125/,
    only: "leader",
    async misbehave(scene) {
      const session = await openSession(scene.address);
      await repeat(scene, { lanes: 8, ...untilFull }, (count) => {
        return mustAsk(session, "create", `/k${count}`, "", [[31, "world", "anyone"]], 1);
      });
      await session.ask("closeSession");
    },
  },
  "leaks leases when its keys are refused": {
    protocol: "etcd",
    resources: ["data"],
    refusal: /LeaseGrant.*space exceeded/,
    only: "leader",
    async misbehave(scene) {
      const line = dial(scene.address);
      await repeat(scene, { lanes: 4, ...untilFull }, (count) => putMany(line, count));
      await repeat(scene, { lanes: 50, ...untilFull }, () =>
        call(line, "LeaseGrant", { TTL: 600 }),
      );
      for (let part = 0; part < 10; part += 1)
        await call(line, "DeleteRange", { key: `/k${part}/`, range_end: `/k${part}0` });
    },
  },
  "fills the tree outside of stores": {
    protocol: "native",
    resources: ["data"],
    refusal: /outside of stores/,
    only: "leader",
    async misbehave(scene) {
      await using client = await connectSdk({ endpoints: [scene.address], region: "eu" });
      await repeat(scene, { lanes: 100, ...untilFull }, (count) => {
        return client.create(`/global/offender/${count}${"x".repeat(900)}`, "", {
          ephemeral: true,
        });
      });
    },
  },
};
