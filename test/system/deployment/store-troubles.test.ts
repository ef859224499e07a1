/**
 * Gives six stores a trouble each, beside a healthy one, on three nodes with TLS. A real Prometheus
 * runs on the rendered files, and each cure is typed from the runbook that its alert links to.
 */
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";

import type { StoreHealth } from "@meridian/admin";
import { expect, onTestFinished, test } from "vitest";

import { link } from "../../reference/markdown.ts";
import { until } from "../support/condition.ts";
import { claimPorts } from "../support/scratch.ts";
import { at, shell, type } from "./page-reader.ts";
import { type Alert, Prometheus } from "./prometheus.ts";
import { exchangesOf, sectionOf } from "./transcript.ts";

const base = await claimPorts("servers");
const [nodePort, metricsPort, prometheusPort, dashboardPort] = [base, base + 1, base + 2, base + 3];
const regions = ["eu", "us", "ap"];

/** A store, how it gets into trouble, and what must then be said of it. */
interface Trouble {
  readonly store: string;
  /** Flags of `store create`. */
  readonly flags: string;
  readonly cause: () => Promise<unknown>;
  readonly alarm: string;
  readonly alert: string;
  /** Shows that the cure has helped the store's clients or its nodes. */
  readonly proof: (prometheus: Prometheus) => Promise<unknown>;
}

const troubles: readonly Trouble[] = [
  {
    store: "closed",
    flags: "",
    cause: () => takePortOf("closed"),
    alarm: "door-down",
    alert: "MeridianDoorFailing",
    proof: () => run(`etcdctl --endpoints https://127.0.0.3:${sparePort} put key value`),
  },
  {
    store: "growing",
    flags: "--quota 1MiB",
    cause: () => run(put("growing", "key", 900_000)),
    alarm: "nearly-full",
    alert: "MeridianStoreNearlyFull",
    proof: () => run(put("growing", "more", 900_000)),
  },
  {
    store: "stuffed",
    flags: "--quota 1MiB",
    cause: async () => {
      await run(`for key in {1..8}; do ${put("stuffed", "$key", 130_900)}; done`);
      await run(`! ${put("stuffed", "more", 130_900)}`, "database space exceeded");
    },
    alarm: "full",
    alert: "MeridianStoreFull",
    proof: () => run(put("stuffed", "more", 900_000)),
  },
  {
    store: "hoarding",
    flags: "--auto-compaction-retention 0",
    cause: () => run(`for _ in {1..36}; do ${put("hoarding", "key", 1_000_000)}; done`),
    alarm: "uncompacted",
    alert: "MeridianStoreUncompacted",
    proof: async (prometheus) => {
      // Of 35 MB, the last page stays: the history shrinks by whole pages.
      const left = await prometheus.query('meridian_store_history_bytes{store="hoarding"} < 1e7');
      expect(left).toHaveLength(regions.length);
    },
  },
  {
    store: "capped",
    flags: "--max-watches 1",
    cause: () => run(`for _ in 1 2; do ${etcdctl("capped")} watch key >> watch.log 2>&1 & done`),
    alarm: "throttled",
    alert: "MeridianStoreLimited",
    proof: async () => {
      await run(put("capped", "key", 1));
      await run(`timeout 2 ${etcdctl("capped")} watch --rev 1 key | head -1`, "PUT");
    },
  },
  {
    store: "ageing",
    flags: "--own-tls",
    cause: async () => {
      await run(`${issue(3)} && cp ageing.pem ageing.key stores`);
      await run(issue(365));
    },
    alarm: "certificate-expiring",
    alert: "MeridianStoreCertificateEnds",
    proof: () => {
      const door = `openssl s_client -connect 127.0.0.1:${portOf("ageing")} < /dev/null`;
      return run(`${door} | openssl x509 -checkend ${300 * 86_400}`, "will not expire");
    },
  },
];

const stores = [...troubles, { store: "healthy", flags: "--quota 1GiB" }];
const portOf = (store: string): number => base + 4 + stores.findIndex((it) => it.store === store);
const sparePort = base + 14;

/** What stands in a runbook, and what takes its place here. */
const adaptations = [
  [/^sudo (.*)-o meridian /, "$1"],
  ["/etc/meridian/stores", "stores"],
  ["--port 23799", `--port ${sparePort}`],
  ["retention 1h", "retention 1s"],
] as const;

/** Alerts that judge the speed of the machine, which other tests share. */
const ofSpeed = "MeridianDiskSlow|MeridianSyncsSlow|MeridianSiteSlow|MeridianElections";

test("each trouble of a store shows everywhere, and its runbook cures it", async (context) => {
  const tools = await shell.run("hash etcdctl prometheus promtool");
  context.skip(
    tools.code !== 0,
    "needs etcdctl and Prometheus: apt install etcd-client prometheus",
  );
  context.onTestFailed(async () => console.error((await shell.run("tail -n 20 *.log")).output));
  const prometheus = await startPlatform();
  await expectHealthy(prometheus);

  for (const { cause } of troubles) await cause();
  const alarms = Object.fromEntries(troubles.map(({ store, alarm }) => [store, [alarm]]));
  await expectAlarms({ ...alarms, healthy: [] });
  const { output, code } = await shell.run("meridian status 2>&1 > /dev/null");
  for (const { store } of troubles) expect(output).toContain(`store ${store}`);
  expect(output).not.toContain("store healthy");
  expect(code).toBe(8);
  await run(
    `${put("healthy", "key", 100)} && meridian store restore healthy --from-store growing --yes`,
  );

  const fired: Alert[] = [];
  for (const { store, alert } of troubles) {
    const isOwn = ({ state, labels }: Alert): boolean =>
      state === "firing" && labels["alertname"] === alert && labels["store"] === store;
    const firing = async () => (await prometheus.alerts()).find(isOwn);
    fired.push(await until(`${alert} fires for ${store}`, 90_000, firing));
  }
  await expectBoard(prometheus);

  for (const { labels, annotations } of fired) {
    const { store = "" } = labels;
    expect(annotations.summary).toContain(`tore ${store}`);
    await follow(annotations.runbook_url, store);
  }
  for (const { store, proof } of troubles) {
    await until(`${store} is cured`, 30_000, () => proof(prometheus).then(() => true));
  }
  await expectHealthy(prometheus);

  const ever = `max_over_time(ALERTS{alertstate="firing", alertname!~"${ofSpeed}"}[1h])`;
  const all = await prometheus.query(`max by (alertname, store) (${ever})`);
  expect(new Set(all.map(({ labels }) => labels))).toEqual(
    new Set(troubles.map(({ store, alert }) => ({ alertname: alert, store }))),
  );
  await expectEvents();
  await expectLossOfHome(prometheus);
  await shell.run("kill -9 $(jobs -p); wait");
});

/** Starts the nodes with their stores, the dashboard and Prometheus. */
async function startPlatform(): Promise<Prometheus> {
  const [primary, secondary, tertiary] = regions.map((region) => ({ region, voters: 1 }));
  const hosts = regions.map((_, place) => `127.0.0.${place + 1}`);
  const nodes = hosts.map((host, place) => {
    const metrics = { listen: `${host}:${metricsPort}`, certificates: "required" };
    return [`${regions[place]}-global-1`, { address: `${host}:${nodePort}`, metrics }];
  });
  const doors = { ports: `${base + 4}-${sparePort}`, certificates: "stores" };
  const fleet = {
    platform: "shop",
    address: "{node}.invalid:7400",
    data: "data/{node}",
    certificates: "certificates",
    global: { primary, secondary, tertiary, doors },
    nodes: Object.fromEntries(nodes) as object,
  };
  writeFileSync(at("fleet.yaml"), JSON.stringify(fleet));
  const endpoints = hosts.map((host) => `${host}:${nodePort}`).join();
  const [authority, certificate, key] = ["ca.pem", "ann.pem", "ann.key"].map((file) => {
    return at(`certificates/${file}`);
  });
  const credentials = `--authority ${authority} --certificate ${certificate} --key ${key}`;
  for (const command of [
    "meridian certs init --platform shop && meridian certs issue --fleet fleet.yaml",
    "meridian certs issue ann --role admin && meridian certs issue prometheus",
    `meridian context add shop --endpoints ${endpoints} ${credentials}`,
    `export ETCDCTL_CACERT=${authority} ETCDCTL_CERT=${certificate} ETCDCTL_KEY=${key}`,
    `meridian certs init --platform team --dir team && ${issue(365)}`,
    "mkdir stores && cp ageing.pem ageing.key stores && cp team/ca.pem stores/ageing.ca.pem",
    "meridian fleet render fleet.yaml --to out --format monitoring",
    "install -D -t out/monitoring/certificates certificates/{ca.pem,prometheus.*}",
    ...regions.map(serverOf),
    "meridian status",
  ]) {
    await run(command);
  }
  for (const { store, flags } of stores) {
    await run(
      `meridian store create ${store} --protocol etcd --allow-all --port ${portOf(store)} ${flags}`,
    );
  }
  const listen = `--listen 127.0.0.1:${dashboardPort}`;
  await run(`meridian dashboard --no-open --read-only ${listen} > dashboard.log 2>&1 &`);
  return await Prometheus.start("out/monitoring", `127.0.0.1:${prometheusPort}`);
}

/** Expects no alarm, and no alert even pending, once the rules have seen every door serve. */
async function expectHealthy(prometheus: Prometheus): Promise<void> {
  await expectAlarms(Object.fromEntries(stores.map(({ store }) => [store, []])));
  await run("meridian status");
  await until("Prometheus has no alert", 60_000, async () => {
    const serving = await prometheus.query("meridian_store_door_up offset 3s == 1");
    expect(serving).toHaveLength(stores.length * regions.length);
    expect(await prometheus.query(`ALERTS{alertname!~"${ofSpeed}"}`)).toEqual([]);
    return true;
  });
}

/** Expects these kinds of alarms, by store, in `status` and on the dashboard. */
async function expectAlarms(expected: Readonly<Record<string, readonly string[]>>): Promise<void> {
  const expectIn = (all: readonly StoreHealth[]): void => {
    const kinds = all.map(({ name, alarms }) => [name, alarms.map(({ kind }) => kind)]);
    expect(Object.fromEntries(kinds)).toEqual(expected);
    const green = all.filter(({ verdict }) => verdict === "good");
    expect(green).toEqual(all.filter(({ alarms }) => alarms.length === 0));
  };
  await until("status and the dashboard have the alarms", 30_000, async () => {
    await shell.run("meridian status -o json > status.json");
    expectIn((JSON.parse(readFileSync(at("status.json"), "utf8")) as WithStores).stores);
    const [, secret] = /\?secret=(\w+)/.exec(readFileSync(at("dashboard.log"), "utf8")) ?? [];
    const headers = { authorization: `Bearer ${secret}` };
    const view = await fetch(`http://127.0.0.1:${dashboardPort}/api/view`, { headers });
    expect(view.status).toBe(200);
    expectIn(((await view.json()) as { view: WithStores }).view.stores);
    return true;
  });
}

interface WithStores {
  readonly stores: readonly StoreHealth[];
}

/** Runs each query of Grafana's board for each store. Every query has data for some store. */
async function expectBoard(prometheus: Prometheus): Promise<void> {
  const board = JSON.parse(readFileSync(at("out/monitoring/grafana/store.json"), "utf8")) as {
    templating: { list: { query: string }[] };
    panels: { targets: { expr: string }[] }[];
  };
  const [, metric = ""] = /\((\w+), store\)/.exec(board.templating.list[1]?.query ?? "") ?? [];
  const choices = new Set((await prometheus.query(metric)).map(({ labels }) => labels["store"]));
  expect(choices).toEqual(new Set(stores.map(({ store }) => store)));
  for (const { expr } of board.panels.flatMap(({ targets }) => targets)) {
    const ask = (store: string) =>
      prometheus.query(expr.replaceAll("$store", store).replaceAll("$__rate_interval", "1h"));
    const series = await Promise.all(stores.map(({ store }) => ask(store)));
    expect(
      series.flat().filter(({ value }) => Number.isFinite(value)),
      `${expr} has data`,
    ).not.toEqual([]);
    expect(await ask("unknown"), `${expr} is about one store`).toEqual([]);
  }
}

/** Types the commands of the section at a runbook's link, for a store. */
async function follow(runbook: string, store: string): Promise<void> {
  const page = "operating/when-things-go-wrong.md";
  const [linked, anchor] = runbook.split("#");
  expect(linked).toBe(`docs/${page}`);
  const headings = sectionOf(page).match(/(?<=^## ).*/gm) ?? [];
  const heading = headings.find((it) => link(it, "") === `[](#${anchor})`) ?? `#${anchor}`;
  const exchanges = exchangesOf(sectionOf(page, heading));
  expect(exchanges, `${runbook} has a command`).not.toEqual([]);
  for (const { command, output } of exchanges) {
    const own = adaptations.reduce((line, [from, to]) => line.replace(from, to), command);
    await type({ command: own.replaceAll("payments", store), output });
  }
}

/** Expects one event for each creation, for the restore, and for each alarm, which has ended. */
async function expectEvents(): Promise<void> {
  await until("events tells the story", 30_000, async () => {
    await run("meridian events -o json > events.json");
    const { events } = JSON.parse(readFileSync(at("events.json"), "utf8")) as {
      events: { id: string; toMs?: number }[];
    };
    const count = (key: string): number =>
      events.filter(({ id, toMs }) => id.startsWith(`store/${key}/`) && toMs !== undefined).length;
    const keys = [
      ...stores.map(({ store }) => `${store}/created`),
      "healthy/restored",
      ...troubles.map(({ store, alarm }) => `${store}/alarm/${alarm}`),
    ];
    expect(keys.filter((key) => count(key) !== 1)).toEqual([]);
    expect(count("closed/deleted")).toBe(0);
    return true;
  });
}

/** Kills two of the three nodes. Each store but a deleted one is down, although a door is open. */
async function expectLossOfHome(prometheus: Prometheus): Promise<void> {
  await run("meridian store rm healthy --delete-data --yes");
  await run("kill -9 $pid_us $pid_ap");
  await until("MeridianStoreDown is pending for each store", 60_000, async () => {
    const down = await prometheus.query('ALERTS{alertname="MeridianStoreDown"}');
    expect(new Set(down.map(({ labels }) => labels["store"]))).toEqual(
      new Set(troubles.map(({ store }) => store)),
    );
    return true;
  });
}

/** Another program takes a store's port on the third node's machine, while that node restarts. */
async function takePortOf(store: string): Promise<void> {
  await run("kill $pid_ap; wait $pid_ap");
  const squatter = createServer((socket) => socket.destroy()).listen(portOf(store), "127.0.0.3");
  onTestFinished(() => void squatter.close());
  await once(squatter, "listening");
  await run(serverOf("ap"));
}

function serverOf(region: string): string {
  const server = `meridian server --fleet fleet.yaml --region ${region}`;
  return `${server} >> ${region}.log 2>&1 & pid_${region}=$!`;
}

/** The team's CA issues `ageing.pem` and `ageing.key`. */
function issue(days: number): string {
  const flags = `--dir team --role node --region eu --host 127.0.0.1 --days ${days}`;
  return `rm -f team/ageing.* && meridian certs issue ageing ${flags} && cp team/ageing.* .`;
}

function etcdctl(store: string): string {
  return `etcdctl --endpoints https://127.0.0.1:${portOf(store)}`;
}

function put(store: string, key: string, bytes: number): string {
  return `head -c ${bytes} /dev/urandom | ${etcdctl(store)} put ${key}`;
}

function run(command: string, ...output: readonly string[]): Promise<void> {
  return type({ command, output });
}
