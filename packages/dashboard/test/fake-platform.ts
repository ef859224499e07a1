import type { ConsistencyScore, FleetCost, FleetEvent, FleetStatus } from "@meridian/admin";
import { Store } from "@meridian/wire";
import type { DashboardOptions, Platform } from "../src/index.ts";

const events: readonly FleetEvent[] = [
  {
    id: "1",
    kind: "partition",
    level: "bad",
    text: "apac is cut off from the global tier: strict writes are unavailable in that region",
    cause: "",
    region: "apac",
    fromMs: Date.now() - 1_900_000,
    toMs: Date.now() - 1_500_000,
    seenBy: ["apac-1"],
    evidence: "",
  },
  {
    id: "election/global/3/@1",
    kind: "failover",
    level: "warning",
    text: "eu-central-1 in eu-central became the leader of global after us-east-1, term 4",
    cause: "us-east-1 became unreachable",
    region: "eu-central",
    fromMs: Date.now() - 62_000,
    toMs: Date.now() - 58_200,
    seenBy: ["eu-central-1"],
    evidence: "",
  },
  {
    id: "3",
    kind: "node",
    level: "warning",
    text: "3 nodes in us-east are not responding to their leader",
    cause: "",
    region: "us-east",
    fromMs: Date.now() - 60_000,
    toMs: undefined,
    seenBy: ["eu-central-1"],
    evidence: "",
  },
];

const score: ConsistencyScore = {
  score: 1,
  promises: [{ promise: "strict reads", checked: 1_234, violated: 0 }],
};

const node = {
  data: '{"theme":"dark","rollout":0.25}',
  stat: { czxid: 12, mzxid: 4711, version: 3, dataLength: 31, numChildren: 40 },
  siblings: [],
  children: Array.from({ length: 40 }, (_, at) => `flag-${at}`),
  more: false,
  zone: "/global",
  consistency: "strict",
  owner: "global",
  readAtMs: 1_797_000_000_000,
  stalenessMs: 120,
};
const entries = [
  {
    id: "a1",
    path: "/shared/profile/42",
    data: "old name",
    region: "apac",
    timeMs: 1_797_000_000_000,
    reason: "a later write",
    lostTo: "eu-west",
  },
];
const doors = { endpoints: ["eu-west-1:23790", "eu-west-2:23790"], faults: [] };
const use = { node: "eu-west-2", caller: "ip:10.1.2.3" };
const stores = [
  {
    name: "payments",
    home: "eu-west",
    quotaBytes: 2 ** 31,
    allow: ["web", "api"],
    ownTls: true,
    progressMs: 5_000,
    watchesMax: 10_000,
    uses: [
      { ...use, resource: "watches", count: 10_000, share: 0.12, refused: 312, isAtLimit: true },
      { ...use, resource: "connections", count: 40, share: 0.002, caller: "etcd:<b>web</b>" },
    ],
    facts: { bytes: 2 ** 31 },
    faults: ["eu-west-3: port 23790 is in use"],
  },
  { name: "kafka", protocol: "zookeeper", sasl: true, superUser: "ann", facts: { bytes: 4e6 } },
  { name: "orders", state: "restoring", facts: { bytes: 9e7, incomingNodes: 12_000 } },
  { name: "carts", state: "restoring", facts: { incomingNodes: 300, isSwitching: true } },
  { name: "trips", home: "apac", faults: ["apac: not responding"] },
  { name: "legacy", state: "removed", facts: { bytes: 5e5 } },
].map((store, at) => {
  const usual = { protocol: "etcd", home: "global", state: "serving", port: 23_790 + at };
  return Store.decode(
    Store.encode({ ...usual, ...doors, root: `/stores/${store.name}`, ...store }),
  );
});

const clients = ["<img src=x onerror=alert(1)>", ""].map((program, at) => {
  const counts = { sessionId: 0, connectedMs: 4_200_000, requests: 91_000 - at, watches: 3 };
  return { node: "eu-west-1", address: `10.1.2.3:5012${at}`, program, ...counts };
});

const sessions = [
  {
    cluster: "global",
    session: 123_456_789,
    timeoutMs: 20_000,
    silentMs: 340,
    ephemerals: 2,
    client: "10.1.2.3:50122",
    region: "eu-west",
  },
];

const share = { name: "us-east", operations: 1_000_000, dollars: 0.5, dollarsPerMillion: 0.5 };
const cost: FleetCost = {
  links: [{ from: "us-east", to: "eu-central", bytes: 25e9, dollars: 0.5 }],
  regions: [share],
  tiers: [{ ...share, name: "global" }],
  total: { ...share, name: "all" },
  source: "a price list",
  date: "2023-04-27",
  unreachable: [],
};

/** Options for a dashboard on a free loopback port. Any dashboard fault fails the test run. */
export function optionsOf(platform: Platform): DashboardOptions {
  const onFault = (error: unknown): never => {
    throw error;
  };
  return { host: "127.0.0.1", port: 0, platform, onFault };
}

/**
 * A fleet that never changes, in which apac-3 reports no vitals. `done` collects the targets
 * of actions.
 */
export function fakePlatform(fleet: FleetStatus, done: string[] = []): Platform {
  return {
    usage: (name) => {
      const vitals = { errors: [], latencies: [], diskFreeBytes: name === "eu-west-2" ? 0 : 5e9 };
      const counters = { uptimeMs: performance.now(), operations: [] };
      return Promise.resolve(name === "apac-3" ? counters : { ...counters, vitals });
    },
    membership: () => Promise.resolve({ heldBy: "", members: [] }),
    look: () => Promise.resolve(fleet),
    events: () => Promise.resolve({ events, unreachable: fleet.unreachable }),
    startChecks: () =>
      Promise.resolve({
        score,
        coverage: {
          clusters: [{ cluster: "global", state: "checked", reason: "", strictReads: 1_234 }],
          readFrom: ["eu-west"],
          gaps: [
            { what: "writes to eu-west", reason: "the checks need a zone of their own there" },
          ],
        },
        missing: [],
        noteFleet: () => undefined,
        close: () => Promise.resolve(),
      }),
    actions: [
      {
        name: "kill",
        on: "region",
        label: "Kill {target}",
        isDestructive: true,
        appliesTo: (target, view) => view.nodes.some((it) => it.region === target && it.report),
        effect: (target, view) => `${target} is killed, one of ${view.regions.length} regions.`,
        run: (target) => Promise.resolve(done.push(target)),
      },
      {
        name: "restart",
        on: "region",
        label: "Restart {target}",
        appliesTo: (target, view) => view.nodes.some((it) => it.region === target && !it.report),
        effect: () => "Its processes start.",
        run: (target) => Promise.resolve(done.push(target)),
      },
      {
        name: "end-session",
        on: "session",
        label: "End session {target}",
        effect: () => "Its ephemeral nodes are deleted.",
        run: (target) => Promise.resolve(done.push(target)),
      },
    ],
    questions: {
      data: (about) => Promise.resolve({ ...node, path: about.get("path") }),
      journal: () => Promise.resolve({ entries }),
      sessions: () => Promise.resolve({ sessions, unreachable: fleet.unreachable }),
      stores: () => Promise.resolve({ stores }),
      clients: () => Promise.resolve({ clients, count: 1_201, unreachable: fleet.unreachable }),
      cost: () => Promise.resolve(cost),
    },
    gateway: {
      changes: (method) => method === "PutZone",
      call: (call) => Promise.resolve({ called: call }),
    },
    nowMs: () => Date.now(),
  };
}
