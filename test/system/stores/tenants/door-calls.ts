import { opcode } from "@meridian/doors/zookeeper-protocol";

import { base64 } from "../gateway.ts";
import type { Call, Field } from "../zookeeper-client.ts";

/** A request with the fields of every etcd method, which name a prefix and a lease. */
export function etcdRequest(method: string, prefix: string, lease: number): object {
  const [key, value] = [base64(`${prefix}/key`), base64("changed")];
  const range = { key, range_end: base64(`${prefix}0`), prev_kv: true };
  const success = [{ request_range: range }, { request_put: { key, value } }];
  const leader = { name: key, key, rev: 1, lease };
  const ofRecipes = /Lock|Election/.test(method) && { name: key, leader };
  // A grant would give the caller a lease of that id in its own store.
  const ID = method.endsWith("/LeaseGrant") ? 0 : lease;
  return {
    ...range,
    ...ofRecipes,
    value,
    success,
    create_request: range,
    ID,
    TTL: 600,
    keys: true,
  };
}

/** The arguments of every ZooKeeper request. A new opcode does not compile until it is here. */
export function zookeeperRequests(root: string): Record<Exclude<Call, "error">, readonly Field[]> {
  const [path, data, acl] = [`${root}/key`, Buffer.from("changed"), [[1, "world", "anyone"]]];
  const [create, end] = [
    [`${path}/new`, data, acl],
    [-1, true, -1],
  ];
  return {
    // The door's superuser is still a tenant of the platform.
    auth: [0, "digest", Buffer.from("super:secret")],
    create: [...create, 0],
    create2: [...create, 1],
    createContainer: [...create, 4],
    createTtl: [...create, 5, 60_000n],
    delete: [`${root}/leaf`, -1],
    exists: [path, true],
    getData: [path, true],
    setData: [path, data, -1],
    getAcl: [path],
    setAcl: [path, acl, -1],
    getChildren: [path, true],
    getChildren2: [path, true],
    sync: [path],
    ping: [],
    multi: [opcode.setData, false, -1, path, data, -1, ...end],
    multiRead: [opcode.getData, false, -1, path, false, ...end],
    reconfig: ["", "", "", -1n],
    checkWatches: [path, 3],
    removeWatches: [path, 3],
    getEphemerals: [root],
    getAllChildrenNumber: [root],
    addWatch: ["/", 1],
    whoAmI: [],
    setWatches: [0n, [path], [], [path]],
    setWatches2: [0n, [], [], [], [path], [root]],
    check: [path, -1],
    sasl: [Buffer.alloc(0)],
    closeSession: [],
  };
}

/** ZooKeeper's four-letter commands, each of which is also a page below `/commands`. */
export const words = "ruok isro srvr stat mntr conf envi dump cons wchs wchc wchp srst crst".split(
  " ",
);

/** The pages of an etcd door, which include those of the metrics port. */
export const pages = ["/version", "/metrics", "/health", "/livez", "/readyz"];
