/** What decides a count, apart from the sources that are counted. */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../system/support/program.ts";

/** Files beside the counting code that only compare, print or plant. */
const bystanders = /\/(?:comparison|main|regressions)\.ts$/;

/** The dependency for development that compiles the counted sources. */
const compiler = "node_modules/esbuild";

/** Identifies the running build of Node. Builds of one version differ too, as in their zlib. */
export function nodeHash(): string {
  return hashOf([process.versions, process.platform, process.arch]);
}

/** Identifies the workloads, the meters and the dependencies, together with `name`. */
export function countingHash(name: string): string {
  const files = [
    ...filesIn("test/benchmarks/counts/"),
    ...filesIn("test/benchmarks/lone/"),
    "test/benchmarks/baseline/sources.mjs",
    "test/benchmarks/still-time.ts",
    "test/scene-runtime.ts",
  ];
  const code = files.filter((file) => !bystanders.test(file)).map(textOf);
  return hashOf([name, code, dependencies()]);
}

/** Lists the foreign packages that a count runs, with their versions. */
function dependencies(): string[] {
  const { packages } = JSON.parse(textOf("package-lock.json")) as LockFile;
  return Object.entries(packages)
    .filter(([path, { link }]) => path.includes("node_modules/") && link !== true)
    .filter(([path, { dev }]) => dev !== true || path === compiler)
    .map(([path, { version }]) => `${path}@${version}`);
}

function filesIn(folder: string): string[] {
  return readdirSync(join(root, folder))
    .map((file) => `${folder}${file}`)
    .toSorted();
}

function textOf(file: string): string {
  return readFileSync(join(root, file), "utf8");
}

function hashOf(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 16);
}

interface LockFile {
  readonly packages: Readonly<Record<string, { version?: string; dev?: true; link?: true }>>;
}
