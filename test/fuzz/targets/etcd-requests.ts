import {
  checkTxn,
  encode,
  loadMethods,
  type Method,
  type TxnRequest,
} from "@meridian/doors/parsers";

const key = "YS9i";
const put = { key, value: "dmFsdWU=", lease: "7587869753155932941", prev_kv: true };
const range = { key, range_end: "AA==", limit: 10, sort_order: "DESCEND", keys_only: true };
const compare = [{ key, target: "MOD", result: "LESS", mod_revision: "12" }];
const txn = { compare, success: [{ request_put: put }], failure: [{ request_range: range }] };
const nested = (depth: number): object =>
  depth === 0 ? txn : { success: [{ request_txn: nested(depth - 1) }] };

/** Valid requests of etcd, as JSON. The first byte of an input chooses among their methods. */
export const etcdRequests: readonly (readonly [Method, object])[] = (
  [
    ["KV/Put", put],
    ["KV/Range", range],
    ["KV/Txn", txn],
    ["KV/Txn", nested(2)],
    ["KV/Txn", nested(45)],
    ["Watch/Watch", { create_request: { key, start_revision: 3, filters: ["NOPUT", 1] } }],
    ["Lease/LeaseGrant", { TTL: 60, ID: -5 }],
    ["Auth/UserAdd", { name: "ann", password: "é\n", options: { no_password: false } }],
    ["Cluster/MemberAdd", { peerURLs: ["http://a", "http://b"] }],
  ] as const
).map(([name, request]) => {
  return [[...loadMethods().values()].find((it) => it.name === name) as Method, request];
});

/** The method that an input is for. */
export function methodOf([first = 0]: Buffer): Method {
  return etcdRequests[first % etcdRequests.length]?.[0] as Method;
}

/** Does what a door does with any request that it has parsed: checks it, and forwards it. */
export function forward(method: Method, request: object): void {
  if (method.name === "KV/Txn") checkTxn(request as TxnRequest);
  encode(method.request, request);
}
