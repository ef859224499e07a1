import { readdirSync } from "node:fs";
import { shippedBoards } from "../src/deployment/monitoring/shipped.ts";
import { yaml } from "@meridian/input";
import { expect, test } from "vitest";

import { rendered, type Rendering, scrapePlanOf } from "../src/deployment.ts";
import { parseFleet } from "../src/file.ts";

const head = 'platform: shop\naddress: "{node}.{set}:7400"\nregions: { eu: { voters: 2 } }\n';
const open = 'metrics: { listen: "0.0.0.0:9400", certificates: off }\n';
const secure = 'metrics: { listen: "0.0.0.0:9400", certificates: required }\n';

const planOf = (more: string) => scrapePlanOf(parseFleet("fleet.yaml", head + more));
const labelsOf = (node: string): object => ({ cluster: "eu", region: "eu", node });

function filesOf(kind: Rendering, more: string, manual?: string): Record<string, string> {
  const files = rendered(parseFleet("fleet.yaml", head + more), kind, "meridian:1", manual);
  return Object.fromEntries(files.map(({ path, text }) => [path, text]));
}

test("each node is scraped at its own host, with the labels that the rules need", () => {
  const static_configs = [
    { targets: ["eu-1.eu:9400"], labels: labelsOf("eu-1") },
    { targets: ["[fd00::2]:9400"], labels: labelsOf("eu-2") },
  ];
  expect(planOf(`${open}nodes: { eu-2: { address: "[fd00::2]:7400" } }`)).toEqual({
    jobs: [{ job_name: "meridian", static_configs }],
    gaps: [],
  });
});

test("Compose and Kubernetes give a node the host and the port that are scraped", () => {
  expect(filesOf("monitoring", open)["monitoring/prometheus.yaml"]).toContain("- eu-2.eu:9400\n");
  expect(yaml().parse(filesOf("compose", open)["compose/compose.yaml"] ?? "")).toMatchObject({
    name: "shop",
    services: { "eu-2": { networks: { default: { aliases: ["eu-2.eu"] } } } },
  });
  expect(filesOf("kubernetes", open)["kubernetes/eu.yaml"]).toMatch(/name: metrics\s+port: 9400/);
});

test("with TLS, a port beyond loopback is scraped with a certificate by default", () => {
  const usual = 'metrics: "0.0.0.0:9400"\n';
  expect(planOf(usual).jobs).toMatchObject([{ scheme: "https", tls_config: {} }]);
  expect(planOf(`${usual}certificates: off`).jobs[0]).not.toHaveProperty("scheme");
});

test("only the ports that require a certificate are scraped with one", () => {
  const [job] = planOf(`${open}nodes: { eu-1: { ${secure.trim()} } }`).jobs;
  expect(job).toMatchObject({
    scheme: "https",
    tls_config: { cert_file: "certificates/prometheus.pem" },
  });
  expect(job).toHaveProperty("static_configs.0.labels", labelsOf("eu-1"));
  expect(job).toHaveProperty("static_configs.1.labels.__scheme__", "http");
});

test("a port at a host that the certificate lacks is verified by the node's name", () => {
  const { jobs } = planOf(`${secure}nodes: { eu-2: { metrics: "10.0.0.2:9400" } }`);
  expect(jobs[1]).toMatchObject({
    tls_config: { server_name: "eu-2.eu" },
    static_configs: [{ targets: ["10.0.0.2:9400"], labels: { job: "meridian" } }],
  });
});

test.for([
  ["nodes: { eu-1: { metrics: '0.0.0.0:9400' } }", "set `metrics` in the fleet file"],
  [`${open}nodes: { eu-2: { metrics: "0.0.0.0:0" } }`, "give `metrics` a fixed port"],
  [`${open}nodes: { eu-2: { metrics: "127.0.0.1:9400" } }`, "`metrics` listens only on loopback"],
] as const)("a node out of reach is left out and named: %s", ([more, cause]) => {
  const text = filesOf("monitoring", more)["monitoring/prometheus.yaml"];
  expect(text).toContain(`# Prometheus cannot scrape eu-2: ${cause}\n`);
  expect(text).not.toContain("node: eu-2");
});

test("a fleet without metrics gets no alerts that could never fire", () => {
  expect(filesOf("monitoring", "")).toEqual({});
  expect(planOf("").gaps).toEqual([expect.stringContaining("cannot scrape any node")]);
});

test("the ConfigMaps hold the other files", () => {
  const { "monitoring/kubernetes.yaml": text = "", ...others } = filesOf("monitoring", open);
  const maps = text.split("\n---\n").map((it) => yaml().parse(`${it}\n`) as { data: object });
  expect(maps.flatMap(({ data }) => Object.values(data) as string[])).toEqual(
    Object.values(others),
  );
});

test("every link to a runbook begins with the manual's URL, which stays text", () => {
  const rules = filesOf("monitoring", open, "https://example.net/{{x}} $&/docs");
  const text = rules["monitoring/meridian.rules.yaml"] ?? "";
  const links = text.match(/runbook_url: "https:\/\/example.net\/%7B%7Bx%7D%7D%20\$&\/docs\/\w/g);
  expect(links).toHaveLength(text.split("- alert:").length - 1);
});

test("every board of the repository is rendered", () => {
  const files = readdirSync(new URL("../../../deploy/grafana/", import.meta.url));
  const boards = files.filter((name) => name.endsWith(".json"));
  expect(Object.keys(shippedBoards())).toEqual(boards.toSorted());
});
