/** Measures all figures of the manual, and writes their tables; see docs/benchmarks/README.md. */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isMarked, type Markers, regionRows, replaceMarked, rows } from "@meridian/bench";

import { program } from "../../system/support/program.ts";
import { summaryMarkers, summaryOf } from "./summary.ts";

const pages = "docs/benchmarks";
const git = (...args: readonly string[]) => execFileSync("git", args, { encoding: "utf8" }).trim();
/** Results are kept for the packages' sources, so that an interrupted run goes on. */
const results = join(".test-results", `figures-${git("rev-parse", "HEAD:packages").slice(0, 9)}`);

/** Runs Node, unless its output is kept. Returns the file that has the output. */
function measured(name: string, args: readonly string[]): string {
  const file = join(results, name);
  console.error(existsSync(file) ? `== ${name}: kept in ${results}` : `== ${name}`);
  if (existsSync(file)) return file;
  const { status, stdout } = spawnSync(process.execPath, args, {
    stdio: ["ignore", "pipe", "inherit"],
    maxBuffer: Infinity,
  });
  writeFileSync(status === 0 ? file : `${file}.failed`, stdout);
  if (status === 0) return file;
  console.error(`${name} has failed: see ${file}.failed, and run this command again`);
  process.exit(1);
}

function replace(page: string, markers: Markers, markdown: string): void {
  const text = readFileSync(page, "utf8");
  if (!isMarked(text, markers)) throw new Error(`${page} lacks the line ${markers.begin}`);
  writeFileSync(page, replaceMarked(text, markers, markdown));
}

function compare(page: string, kind: readonly string[], options: readonly string[]): void {
  const command = [program, "bench", "compare", ...kind];
  const file = measured(`${page}.json`, [...command, ...options, "-o", "json"]);
  execFileSync(process.execPath, [...command, "--from", file, "--embed", join(pages, page)]);
}

function size(name: string): void {
  const file = measured(`${name}.md`, ["test/benchmarks/size/main.ts", name]);
  const markers = { begin: `<!-- size ${name}: begin -->`, end: `<!-- size ${name}: end -->` };
  replace(join(pages, "size.md"), markers, readFileSync(file, "utf8"));
}

/** The pause after a region's loss has one figure, which is that of `--failover`. */
function withoutLoss(all: readonly { readonly name: string }[]): readonly string[] {
  const names = all.map(({ name }) => name);
  return ["--only", names.filter((it) => !/^(?:crash-primary|region-loss)/.test(it)).join()];
}

if (git("status", "--porcelain", "packages") !== "") {
  console.error("the packages have uncommitted changes: commit them first");
  process.exit(2);
}
mkdirSync(results, { recursive: true });
size("full");
size("znodes");
compare("failover.md", ["--failover"], ["--only", "three-silent", "--seconds", "5"]);
compare("regions.md", ["--regions"], withoutLoss(regionRows));
compare("README.md", [], ["--rounds", "3", "--warm-up", "1", ...withoutLoss(rows)]);
replace(
  "README.md",
  summaryMarkers,
  summaryOf((page) => readFileSync(join(pages, page), "utf8")),
);
