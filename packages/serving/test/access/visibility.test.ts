import type { Caller } from "@meridian/transport";
import { type AccessList, settledMax, Tree } from "@meridian/tree";
import {
  type Encodable,
  ErrorCode,
  HiddenNodes,
  type IRequest,
  type IWatch,
  Loss,
  OpenOutcome,
  Response,
  WatchKind,
} from "@meridian/wire";
import { describe, expect, test } from "vitest";
import { decodeLoss } from "../../src/codec/replicated-value-codec.ts";
import { readEphemerals } from "../../src/reads/read-access.ts";
import { certified, GuardedNode, onlyAnn, type Received } from "./guarded-node.ts";

const ann = certified("eu", "client", "ann");
const bob = certified("ap", "client", "bob");
const [vault, secret] = ["/app/vault", "/app/vault/SECRET"];
const all = ["read", "list", "watch"];
const denied = "PERMISSION_DENIED";

/** A mechanism that hides /app/vault and its nodes from bob, but not from ann. */
interface Reason {
  readonly code: string;
  /** The ACL of new nodes. */
  readonly acl?: AccessList;
  hide(node: GuardedNode): void;
}

const reasons: Record<string, Reason> = {
  "access rules": {
    code: denied,
    hide: (node) => node.setRules({ prefix: "/app", verbs: ["list", "watch"] }),
  },
  "an ACL": {
    code: denied,
    acl: onlyAnn,
    hide(node) {
      for (const path of [vault, secret]) if (node.tree.stat(path)) node.setAcl(path, onlyAnn);
    },
  },
  "a private store": { code: denied, hide: (node) => node.setStore({ allow: ["ann"] }) },
  residency: { code: "RESIDENCY_DENIED", hide: (node) => node.restrictVault("refused") },
};

/**
 * A way for a caller to learn about nodes. It calls `write` to write the secrets, either before or
 * after its request.
 */
type Way = (node: GuardedNode, caller: Caller, write: () => void) => Promise<Received> | Received;

const recursive = { path: "/app", kind: WatchKind.PERSISTENT_RECURSIVE, withData: true };
const fromStart = ["eu", "global"].map((cluster) => ({ cluster, incarnation: 1, index: 1 }));

const reads: Record<string, Encodable<IRequest>> = {
  get: { get: { path: vault } },
  children: { children: { path: vault } },
  "children with data": { children: { path: "/app", withData: true } },
};

const after =
  (ask: (node: GuardedNode, caller: Caller) => ReturnType<Way>): Way =>
  (node, caller, write) => {
    write();
    return ask(node, caller);
  };
const before =
  (ask: (node: GuardedNode, caller: Caller) => ReturnType<Way>): Way =>
  async (node, caller, write) => {
    const received = await ask(node, caller);
    write();
    return received;
  };

const ways: Record<string, Way> = {
  "the journal": after((node, caller) => node.stream(caller, { losses: {} })),
};
for (const [name, read] of Object.entries(reads)) {
  ways[`${name} in a session`] = after((node, caller) => node.stream(caller, read));
  ways[`${name} as a call`] = after((node, caller) => node.call(caller, read));
}
const watchers: Record<string, (watch: Encodable<IWatch>) => Parameters<typeof after>[0]> = {
  "watch in a session": (watch) => (node, caller) => node.stream(caller, { watch }),
  "Watch call": (watch) => (node, caller) => node.watch(caller, watch),
};
for (const [name, open] of Object.entries(watchers)) {
  ways[`a live ${name}`] = before(open(recursive));
  ways[`a resumed ${name}`] = after(open({ ...recursive, from: fromStart }));
}
for (const skipsHidden of [true, false]) {
  const name = skipsHidden ? "a change stream" : "a complete change stream";
  const from = (index: number) => (node: GuardedNode, caller: Caller) =>
    node.follow(caller, index, { skipsHidden });
  ways[`the snapshot of ${name}`] = after(from(0));
  ways[`the history of ${name}`] = after(from(1));
  ways[`the tail of ${name}`] = before(from(1));
}

function writeSecrets(node: GuardedNode, acl?: AccessList): void {
  node.put(vault, "SECRET");
  node.put(secret, "SECRET", acl);
  const stamp = { ms: 1, counter: 0, region: "eu" };
  const loss = { id: "1", path: secret, data: Buffer.from("SECRET"), stamp, lostTo: stamp };
  node.apply({ kind: "settle", settlements: [], losses: [{ ...loss, reason: "later write" }] });
}

describe.each(Object.entries(reasons))("a node that is hidden by %s", (_, reason) => {
  test.each(Object.entries(ways))("is shown by %s to permitted callers only", async (_, way) => {
    const shows = async (caller: Caller): Promise<boolean> => {
      const node = new GuardedNode();
      reason.hide(node);
      const received = await way(node, caller, () => writeSecrets(node, reason.acl));
      await node.settle();
      return received.text.includes("SECRET");
    };
    expect({ ann: await shows(ann), bob: await shows(bob) }).toEqual({ ann: true, bob: false });
  });

  const later = Object.entries(ways).filter(([name]) => !/live|tail/.test(name));
  test.each(later)("after it was written is not shown by %s", async (_, way) => {
    const node = new GuardedNode();
    const received = await way(node, bob, () => {
      writeSecrets(node);
      reason.hide(node);
    });
    await node.settle();
    expect(received.text).not.toContain("SECRET");
  });

  test("is not shown by its deletion, live or in the history", async () => {
    const node = new GuardedNode();
    reason.hide(node);
    writeSecrets(node, reason.acl);
    const live = [node.watch(bob, recursive), node.follow(bob, 1, { skipsHidden: true })];
    node.apply({ kind: "delete", path: secret, version: -1 });
    const resumed = node.watch(bob, { ...recursive, from: fromStart });
    const history = node.follow(bob, 1, { skipsHidden: true });
    await node.settle();
    for (const { text } of [...live, resumed, history]) expect(text).not.toContain("SECRET");
  });
});

describe.each(Object.entries(reasons))("hiding a node by %s", (_, reason) => {
  test("ends the watches and streams of that node, and refuses new ones", async () => {
    const node = new GuardedNode();
    const open = async (caller: Caller): Promise<Received[]> => [
      await node.stream(caller, { watch: { path: vault, kind: WatchKind.PERSISTENT } }),
      await node.stream(caller, { watch: { ...recursive, path: vault } }),
      node.watch(caller, { path: vault, kind: WatchKind.DATA }),
      node.follow(caller, 1, { prefixes: [vault], skipsHidden: true }),
    ];
    const [anns, bobs] = [await open(ann), await open(bob)];
    reason.hide(node);
    await node.settle();
    expect(anns.map(({ code }) => code)).toEqual(["", "", "", ""]);
    expect(bobs.map(({ code }) => code)).toEqual(Array(4).fill(reason.code));
    expect(node.audited).toEqual(reason.code === denied ? Array(4).fill(vault) : []);
    const again = await open(bob);
    expect(again.slice(0, 3).map(({ code }) => code)).toEqual(Array(3).fill(reason.code));
    expect(again[3]?.code || again[3]?.frames[0]?.opened?.outcome).toBeOneOf([
      denied,
      OpenOutcome.DENIED,
    ]);
  });

  test("ends a watch above it that asked for every node", async () => {
    const node = new GuardedNode();
    const watch = { ...recursive, hidden: HiddenNodes.REFUSE };
    const watches = [node.watch(ann, watch), node.watch(bob, watch)];
    reason.hide(node);
    writeSecrets(node, reason.acl);
    expect(watches.map(({ code }) => code)).toEqual(["", reason.code]);
    expect(watches[1]?.text).not.toContain("SECRET");
  });

  test("refuses to count the nodes below it", async () => {
    const node = new GuardedNode();
    reason.hide(node);
    expect((await node.call(bob, { descendants: { path: vault } })).code).toBe(reason.code);
  });

  test("keeps its name out of the ranges of a snapshot", async () => {
    const node = new GuardedNode();
    const count = reason.acl === undefined ? 10_001 : 300;
    for (let at = 0; at < count; at += 1) node.put(`${secret}${at}`, "", reason.acl);
    node.put("/app/z-off", "");
    reason.hide(node);
    node.setRules({ prefix: reason === reasons["access rules"] ? "/app/z-off" : "/", verbs: all });
    const received = node.follow(bob, 0, { prefixes: ["/app/z-off"], skipsHidden: true });
    const whole = node.follow(bob, 0, { skipsHidden: true });
    await node.settle();
    expect(received.text + whole.text).not.toContain("SECRET");
    const ranges = received.frames.flatMap(({ seed }) => seed ?? []).slice(0, -1);
    const starts = ranges.map(({ afterPath }) => afterPath);
    expect([...starts, ""]).toEqual(["", ...ranges.map(({ toPath }) => toPath)]);
  });
});

test("watches and streams go on past a hidden node that other callers get", async () => {
  const node = new GuardedNode();
  const [anns, bobs] = [ann, bob].map((caller) => [
    node.watch(caller, recursive),
    node.follow(caller, 1, { skipsHidden: true }),
  ]);
  const create = { kind: "create", data: Buffer.from("x"), mode: "persistent", ttlMs: 0 } as const;
  const operations = [
    { ...create, parents: false, path: secret, acl: onlyAnn },
    { ...create, parents: false, path: "/app/OPEN" },
  ];
  node.apply({ kind: "multi", operations });
  await node.settle();
  for (const { text } of anns ?? []) expect(text).toMatch(/SECRET.*OPEN/s);
  for (const { text, code } of bobs ?? []) {
    expect([text.includes("SECRET"), text.includes("OPEN"), code]).toEqual([false, true, ""]);
  }
});

test("a watch that skips hidden nodes outlasts the ACL of its own node, as in ZooKeeper", () => {
  const node = new GuardedNode();
  const watch = { path: vault, kind: WatchKind.PERSISTENT, hidden: HiddenNodes.SKIP };
  const early = node.watch(bob, watch);
  node.setAcl(vault, onlyAnn);
  const late = node.watch(bob, watch);
  node.put(vault, "hidden");
  node.put(`${vault}/open`, "");
  node.setAcl(vault, undefined);
  node.put(vault, "shown");
  for (const { code, events } of [early, late]) {
    expect([code, ...events.map(({ stat }) => stat?.version)]).toEqual(["", 2]);
  }
});

describe("a complete change stream", () => {
  const plain = { identities: [], isEncrypted: false };
  const callers: [string, Partial<Caller>, { unpacks?: true }][] = [
    ["an admin", certified("eu", "admin", "root"), {}],
    ["an admin's token", { identities: ["user:root", "role:admin"], isEncrypted: true }, {}],
    ["a node", certified("eu", "node", "eu-2"), { unpacks: true }],
    ["a caller without TLS", plain, {}],
    ["a node without TLS", plain, { unpacks: true }],
    ["a node whose certificate names no role", { ...plain, isEncrypted: true }, { unpacks: true }],
  ];

  test.each(callers)("of %s has the nodes of all ACLs", async (_, caller, options) => {
    const node = new GuardedNode();
    const tail = node.follow(caller, 1, options);
    node.put(secret, "", onlyAnn);
    const snapshot = node.follow(caller, 0, options);
    await node.settle();
    for (const { text, code } of [tail, snapshot]) {
      expect([text.includes(secret), code]).toEqual([true, ""]);
    }
  });

  test("of another caller ends at a hidden node, with the cause and the remedy", async () => {
    const node = new GuardedNode();
    const tail = node.follow(bob, 1);
    const posing = node.follow(bob, 1, { unpacks: true });
    node.put(secret, "", onlyAnn);
    const snapshot = node.follow(bob, 0);
    await node.settle();
    for (const { text, code, frames } of [tail, posing, snapshot]) {
      expect(code).toBe(denied);
      expect(text).toMatch(/access control list of a znode below \/app .*admin role/);
      expect(frames.some(({ seed }) => seed?.last)).toBe(false);
      const reached = Math.max(...frames.map(({ bookmark }) => bookmark?.position?.index ?? 0));
      expect(reached).toBeLessThan(node.tree.appliedIndex);
    }
  });

  test("is the only one that passes ACLs", async () => {
    const node = new GuardedNode();
    node.put(secret, "", onlyAnn);
    const streams = [plain, certified("eu", "admin", "root")].map((caller) => {
      return node.follow(caller, 0, { skipsHidden: true });
    });
    await node.settle();
    for (const { text } of streams) expect(text).not.toContain("SECRET");
  });
});

test("a page of the journal is filled with the values that the caller may read", async () => {
  const node = new GuardedNode();
  const stamp = { ms: 1, counter: 0, region: "eu" };
  const loss = { data: Buffer.from("x"), stamp, lostTo: stamp, reason: "later write" } as const;
  const losses = ["/app/OPEN", secret].map((path, at) => ({ ...loss, id: `${at}`, path }));
  node.apply({ kind: "settle", settlements: [], losses });
  node.setRules({ prefix: "/app/OPEN", verbs: ["read"] });
  expect((await node.stream(bob, { losses: { limit: 1 } })).text).toContain("OPEN");
});

test("a lost value stays hidden when the node whose ACL hid it is deleted", async () => {
  const node = new GuardedNode();
  writeSecrets(node, onlyAnn);
  node.apply({ kind: "delete", path: secret, version: -1 });
  expect((await node.stream(ann, { losses: {} })).text).toContain("SECRET");
  expect((await node.stream(bob, { losses: {} })).text).not.toContain("SECRET");
  const [loss] = node.tree.losses();
  expect(decodeLoss(Loss.decode(Loss.encode(loss!))).access).toEqual({ entries: onlyAnn });
});

test("the journal says that residency or its bound has left values out", async () => {
  const node = new GuardedNode();
  const listed = async (caller: Caller) =>
    (await node.call(caller, { losses: { path: vault } })).text;
  writeSecrets(node);
  node.restrictVault("routed");
  expect(await listed(bob)).toContain("residency");
  expect(await listed(ann)).not.toMatch(/residency|dropped/);
  const [first] = node.tree.losses();
  const large = { ...first!, path: "/app", data: Buffer.alloc(2 ** 20) };
  const losses = Array.from({ length: 33 }, (_, at) => ({ ...large, id: `large-${at}` }));
  node.apply({ kind: "settle", settlements: [], losses });
  expect(await listed(ann)).toContain("dropped");
});

test("the receipts say that the oldest were dropped", async () => {
  const node = new GuardedNode();
  const create = { kind: "create", data: Buffer.from("x"), mode: "persistent", ttlMs: 0 } as const;
  const receipts = { id: `eu-${node.tree.appliedIndex + 1}` };
  expect((await node.call(ann, { receipts })).text).not.toContain("dropped");
  for (let count = 0; count <= settledMax; count += 1) {
    node.apply({ kind: "provisional", operation: { ...create, path: "/far/a", parents: true } });
    const outcome = { state: "COMMITTED", detail: "", lostToMs: 0 } as const;
    node.apply({ kind: "settle", settlements: [{ ...outcome, index: node.tree.appliedIndex }] });
  }
  expect((await node.call(ann, { receipts })).text).toContain("dropped");
});

test("a receipt has its outcome, but not its path, for a caller that may not read it", async () => {
  const node = new GuardedNode();
  const create = { kind: "create", data: Buffer.from("x"), mode: "persistent", ttlMs: 0 } as const;
  node.apply({ kind: "provisional", operation: { ...create, path: "/far/SECRET", parents: true } });
  const id = `eu-${node.tree.appliedIndex}`;
  node.setRules({ prefix: "/far", verbs: ["create"] });
  expect((await node.stream(ann, { receipts: {} })).text).toMatch(/SECRET.*PENDING/s);
  expect((await node.stream(bob, { receipts: {} })).text).not.toMatch(/SECRET|PENDING/);
  const { text } = await node.stream(bob, { receipts: { id } });
  expect([text.includes("SECRET"), text.includes("PENDING")]).toEqual([false, true]);
});

test("the digest of a zone needs the right to read the zone, or to move it", async () => {
  const node = new GuardedNode();
  const code = async (): Promise<string> => {
    return (await node.call(bob, { zoneDigest: { path: secret } })).code;
  };
  node.setRules({ prefix: secret, verbs: all });
  expect(await code()).toBe(denied);
  node.setRules({ prefix: vault, verbs: all });
  expect(await code()).toBe("");
  node.setRules({ prefix: "/meridian", verbs: ["admin"] });
  node.restrictVault("refused");
  expect(await code()).toBe("");
});

test("a session's ephemeral nodes are listed while its caller may read or lock them", () => {
  const node = new GuardedNode();
  node.apply({ kind: "open-session", session: 7, secret: Buffer.alloc(16), timeoutMs: 10_000 });
  const lock = { path: secret, data: Buffer.alloc(0), ttlMs: 0, parents: false };
  node.apply({ kind: "create", mode: "ephemeral", ...lock }, 7);
  const listed = (): unknown => {
    const reader = { identities: [], region: "ap", session: 7 };
    return readEphemerals(node.tree, reader, { prefix: "/" }).paths?.paths;
  };
  node.setRules({ prefix: "/app", verbs: ["list"] });
  expect(listed()).toEqual([]);
  node.setRules({ prefix: "/app", verbs: ["lock"] });
  expect(listed()).toEqual([secret]);
  node.restrictVault("refused");
  expect(listed()).toEqual([]);
});

test("a tree that is restored from a snapshot knows that it has ACLs", () => {
  const node = new GuardedNode();
  node.put("/app/open", "", [{ permissions: 31, scheme: "world", id: "anyone" }]);
  expect(node.tree.isGuarded).toBe(false);
  node.put(secret, "", onlyAnn);
  const restorer = Tree.restorer();
  const snapshot = node.tree.snapshot();
  while (snapshot.pour({ add: (record) => restorer.add(record), addPlain: () => false }));
  expect(restorer.finish().isGuarded).toBe(true);
});

test.each([true, false])(
  "checking a zone table needs admin (everywhere: %s)",
  async (everywhere) => {
    const node = new GuardedNode();
    node.setRules({ prefix: "/", verbs: all });
    const fitZones = { table: node.tree.get("/meridian/zones")?.data, everywhere };
    expect((await node.call(bob, { fitZones })).code).toBe(denied);
    expect((await node.call(ann, { fitZones })).code).not.toBe(denied);
  },
);

test("a list tells a child that an ACL hides from an empty one", async () => {
  const node = new GuardedNode();
  node.put(secret, "", onlyAnn);
  const mark = async (caller: Caller, withData: boolean) => {
    const { text } = await node.call(caller, {
      children: { path: vault, withStats: true, withData },
    });
    return Response.decode(Buffer.from(text, "latin1")).children?.children[0]?.withheld;
  };
  expect(await mark(bob, true)).toBe(ErrorCode.PERMISSION_DENIED);
  expect([await mark(ann, true), await mark(bob, false)]).toEqual([0, 0]);
});

test("a watch above a zone that refuses its caller names the zone", async () => {
  const node = new GuardedNode();
  const open = async (caller: Caller) => [
    node.watch(caller, recursive),
    await node.stream(caller, { watch: recursive }),
  ];
  const running = [...(await open(ann)), ...(await open(bob))];
  node.restrictVault("refused");
  node.put("/app/open", "");
  const watches = [...running, ...(await open(bob))];
  await node.settle();
  const named = watches.map(({ text }) => text.includes(vault));
  expect(named).toEqual([false, false, true, true, true, true]);
  const complete = node.watch(bob, { ...recursive, hidden: HiddenNodes.REFUSE });
  expect(complete.code).toBe("RESIDENCY_DENIED");
});
