/** The end of the leader's lease in a real backend never passes for an ordinary delete. */
import { execFileSync } from "node:child_process";

import { expect, test } from "vitest";

import { Cluster } from "../../support/cluster.ts";
import { until } from "../../support/condition.ts";
import { Scratch } from "../../support/scratch.ts";
import { python } from "../key-clients.ts";
import { callConsul } from "../real-consul.ts";
import { base64, callEtcd } from "../real-etcd.ts";
import { consul, etcd, level, RealSystem, root, zookeeper } from "../real-systems.ts";

/** Resumes the session that the note names, and closes it. */
const closeSession = `
import json, sys
from kazoo.client import KazooClient
reader = KazooClient(sys.argv[1])
reader.start(60)
[name] = reader.get_children("/meridian-backend")
session = bytes.fromhex(json.loads(reader.get("/meridian-backend/" + name)[0])["session"])
number = int.from_bytes(session[:8], "big", signed=True)
owner = KazooClient(sys.argv[1], client_id=(number, session[8:]))
owner.start(60)
owner.stop()
`;

/** Ends the lease that owns `/app/lock`. */
const enders = {
  async etcd(server: string) {
    const found = await callEtcd(server, "kv/range", { key: base64("/app/lock") });
    const [kv] = (found as { kvs: { lease: string }[] }).kvs;
    await callEtcd(server, "lease/revoke", { ID: kv?.lease });
  },
  async consul(server: string) {
    const [pair] = JSON.parse(await callConsul(server, "GET", "kv/app/lock")) as {
      Session: string;
    }[];
    await callConsul(server, "PUT", `session/destroy/${pair?.Session}`);
  },
  zookeeper: (server: string) => execFileSync(python ?? "", ["-c", closeSession, server]),
};

test.for([etcd, zookeeper, consul])(
  "a lease that ends in $name ends its sessions",
  async (kind, context) => {
    context.skip(!kind.isThere, `needs it: ${kind.remedy}`);
    await using scratch = new Scratch("backend-lease");
    await using system = await RealSystem.start(kind);
    await using cluster = await Cluster.start(scratch, 1, {
      backend: { address: system.address, root },
    });
    await level(cluster);
    const [holder, [node]] = [await cluster.client(), cluster.nodes];
    await holder.create(`${root}/app/lock`, "", { parents: true, mode: "ephemeral" });
    // A running leader would take its ZooKeeper session back before it is closed.
    if (kind === zookeeper) node?.signal("SIGSTOP");
    await enders[kind.scheme](system.server);
    node?.signal("SIGCONT");
    const isEnded = () => node?.output.includes("has lost their ephemeral znodes") || undefined;
    await until("the leader ends the session", 90_000, isEnded);
    await level(cluster);
    await expect(
      holder.create(`${root}/app/other`, "", { mode: "ephemeral" }),
    ).rejects.toMatchObject({ code: "SESSION_EXPIRED" });
  },
);
