import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { OperationMeter } from "@meridian/serving";
import { expect, test } from "vitest";
import { nodeFamilies } from "../src/index.ts";

const folder = fileURLToPath(new URL("../../../deploy/prometheus/", import.meta.url));
const promtool = "/usr/bin/promtool";

test("each alert fires when it should", (context) => {
  context.skip(!existsSync(promtool), "needs promtool: apt-get install prometheus");
  const args = ["test", "rules", "meridian.test.yaml"];
  const { status, stdout, stderr } = spawnSync(promtool, args, { cwd: folder, encoding: "utf8" });
  expect(status, `${stdout}${stderr}`).toBe(0);
});

test.each([
  "prometheus/meridian.rules.yaml",
  "grafana/platform.json",
  "grafana/nodes.json",
  "grafana/store.json",
])("%s uses metrics that a node has", (file) => {
  const facts = { cpuSeconds: 0, isOpen: false };
  const meter = new OperationMeter(() => 0);
  const families = nodeFamilies({ partitionState: "CONNECTED" }, meter, facts);
  const known = new Set(families.map(({ name }) => name));
  const text = readFileSync(`${folder}../${file}`, "utf8");
  const used = [...text.matchAll(/(?<![\w:])meridian_[a-z0-9_]+(?!:)\b/g)].map(([name]) => name);
  expect(used.length).toBeGreaterThan(8);
  for (const name of used) {
    expect(known.has(name.replace(/_bucket$/, "")), `${name} exists`).toBe(true);
  }
});

test("each query of a board is one that Prometheus understands", (context) => {
  context.skip(!existsSync(promtool), "needs promtool: apt-get install prometheus");
  const boards = ["platform", "nodes"].map((name) => {
    return readFileSync(`${folder}../grafana/${name}.json`, "utf8");
  });
  const queries = boards.flatMap((text) => {
    const { panels } = JSON.parse(text) as Board;
    return panels.flatMap(({ targets }) => targets.map(({ expr }) => expr));
  });
  const rules = queries.map((expr, at) => ({ record: `board:query:${at}`, expr }));
  const place = mkdtempSync(join(tmpdir(), "boards-"));
  const file = join(place, "rules.json");
  writeFileSync(file, JSON.stringify({ groups: [{ name: "boards", rules }] }));
  const answer = spawnSync(promtool, ["check", "rules", file], { encoding: "utf8" });
  rmSync(place, { recursive: true });
  expect(answer.status, `${answer.stdout}${answer.stderr}`).toBe(0);
});

/** The part of a dashboard definition that these tests read. */
interface Board {
  readonly panels: readonly { readonly targets: readonly { readonly expr: string }[] }[];
}
