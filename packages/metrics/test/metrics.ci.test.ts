import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { OperationMeter, Timings } from "@meridian/serving";
import { errorCodeNumber } from "@meridian/wire";
import { expect, test } from "vitest";
import { expose, nodeFamilies, serveMetrics } from "../src/index.ts";

const status = {
  node: "us-west-1",
  cluster: "us-west",
  role: "regional-voter",
  state: "leader",
  leader: "us-west-1",
  term: 3,
  commitIndex: 90,
  appliedIndex: 88,
  lastIndex: 100,
  sessions: 2,
  partitionState: "CONNECTED",
  mirrors: [{ origin: "global", stalenessMs: 1500, connected: true }],
  members: [{ node: "us-west-2", matchIndex: 95, active: true }],
  backends: [{ name: "etcd://10.0.0.8:2379", state: "away", waiting: 3 }],
  version: "0.1.0",
};
const facts = {
  cpuSeconds: 1.5,
  diskFreeBytes: 2 ** 30,
  isOpen: false,
  events: new Map([["violation", 1]]),
};

function measured(): OperationMeter {
  let nowMs = 0;
  const meter = new OperationMeter(() => (nowMs += 2));
  for (let count = 0; count < 17; count += 1) meter.begin("get")?.();
  meter.refuse(errorCodeNumber("NO_NODE"));
  return meter;
}

test("a store's series have its name and resource, but no caller", async () => {
  const figures = { count: 7, share: 0.5, refused: 2, isAtLimit: true, caller: "etcd:web" };
  const uses = [{ store: '/a"b', resource: "watches", ...figures } as const];
  const stores = { uses, busyMs: new Map([["(native)", 1_500]]) };
  const families = nodeFamilies(status, measured(), { ...facts, stores });
  const { text } = await expose(families, "prometheus");
  const labels = String.raw`{store="/a\"b",resource="watches"}`;
  expect(text.match(/^meridian_store_.*/gm)).toEqual([
    `meridian_store_held${labels} 7`,
    `meridian_store_share${labels} 0.5`,
    `meridian_store_refused_total${labels} 2`,
    `meridian_store_limited${labels} 1`,
    'meridian_store_busy_seconds_total{store="(native)"} 1.5',
  ]);
});

test("sync times are a histogram", async () => {
  const syncs = Object.assign(new Timings(), { isRead: true });
  for (const ms of [2, 800, 9_000]) syncs.add(ms);
  const { text } = await expose(
    nodeFamilies(status, measured(), { ...facts, syncs }),
    "prometheus",
  );
  const rows = ['bucket{le="0.512"} 1', 'bucket{le="1.024"} 2', 'bucket{le="+Inf"} 3', "sum 9.802"];
  for (const row of rows) expect(text).toContain(`meridian_disk_sync_duration_seconds_${row}\n`);
});

test("operations are counted all, and timed once in sixteen", async () => {
  const { text } = await expose(nodeFamilies(status, measured(), facts), "prometheus");
  expect(text).toContain('meridian_operations_total{operation="get"} 17');
  expect(text).toContain(
    'meridian_operation_duration_seconds_bucket{operation="get",le="0.001"} 0',
  );
  expect(text).toContain('meridian_operation_duration_seconds_bucket{operation="get",le="+Inf"} 2');
  expect(text).toContain('meridian_operation_duration_seconds_count{operation="get"} 2');
  expect(text).toContain('meridian_operation_refusals_total{code="NO_NODE"} 1');
  expect(text).toContain('meridian_raft_member_lag_entries{member="us-west-2"} 5');
  expect(text).toContain('meridian_mirror_staleness_seconds{origin="global"} 1.5');
  expect(text).toContain('meridian_events_total{kind="violation"} 1');
  expect(text).toContain('meridian_backend_connected{backend="etcd://10.0.0.8:2379"} 0');
  expect(text).toContain('meridian_backend_waiting_nodes{backend="etcd://10.0.0.8:2379"} 3');
  expect(text).not.toContain("secret");
});

test("misdirected requests are counted under both of their names", async () => {
  const families = nodeFamilies({ ...status, strangers: 4 }, measured(), facts);
  const { text } = await expose(families, "prometheus");
  expect(text).toContain("\nmeridian_misdirected_requests_total 4\n");
});

test("promtool finds nothing to object to", async (context) => {
  const promtool = "/usr/bin/promtool";
  context.skip(!existsSync(promtool), "needs promtool: apt-get install prometheus");
  const { text } = await expose(nodeFamilies(status, measured(), facts), "prometheus");
  const options = { input: text, encoding: "utf8" } as const;
  const { stdout, stderr } = spawnSync(promtool, ["check", "metrics"], options);
  expect(stdout + stderr).toBe("");
});

test("a caller that is not admitted gets the verdict of the probes, but no names", async () => {
  const server = await serveMetrics(
    { host: "127.0.0.1", port: 0 },
    {
      readiness: () => ({ isReady: false, problems: ["the door of payments is closed"] }),
      families: () => expect.unreachable("the metrics were collected"),
      admits: () => false,
    },
  );
  try {
    const get = (path: string) => fetch(`http://${server.address}${path}`);
    expect((await get("/metrics")).status).toBe(403);
    const probe = await get("/readyz");
    expect(probe.status).toBe(503);
    expect(await probe.text()).not.toContain("payments");
  } finally {
    await server.close();
  }
});

test("the HTTP port tells metrics in both formats, and whether the node serves", async () => {
  let ready = false;
  const server = await serveMetrics(
    { host: "127.0.0.1", port: 0 },
    {
      readiness: () => ({ isReady: ready, problems: [] }),
      families: () => nodeFamilies(status, measured(), facts),
    },
  );
  try {
    const get = (path: string, accept = "*/*") =>
      fetch(`http://${server.address}${path}`, { headers: { accept } });
    expect((await get("/readyz")).status).toBe(503);
    ready = true;
    expect((await get("/readyz")).status).toBe(200);
    expect((await get("/livez")).status).toBe(200);
    expect((await get("/livez")).headers.get("connection")).toBe("close");
    expect((await get("/other")).status).toBe(404);
    const open = await get("/metrics", "application/openmetrics-text; version=1.0.0");
    const text = await open.text();
    expect(text.endsWith("# EOF\n")).toBe(true);
    expect(text).toContain("# TYPE meridian_operations counter\n");
    expect(text).toContain('meridian_operations_total{operation="get"} 17');
  } finally {
    await server.close();
  }
});

test("only a group with several sites reports whether it could fail over", () => {
  const samples = [true, false].map((hasSecondSite) => {
    const families = nodeFamilies({ ...status, cluster: "eu" }, measured(), {
      ...facts,
      hasSecondSite,
    });
    return families.find(({ name }) => name === "meridian_failover_ready");
  });
  expect(samples).toMatchObject([{ samples: [{ value: 0 }] }, { samples: [] }]);
});
