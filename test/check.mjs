/**
 * `npm run check`: runs all static checks. Prints one line per step, and a step's output only if it
 * fails. Exits with status 1 if any step fails.
 *
 * `npm run check:fast` takes less than a minute and is meant for use before a commit. It lints only
 * the files that differ from `main`, and omits the checks of unused code and of the protocol.
 */
import { execFileSync, spawn } from "node:child_process";
import { availableParallelism } from "node:os";
import { delimiter, resolve } from "node:path";

const root = resolve(import.meta.dirname, "..");
const isFast = process.argv.includes("--fast");
const lint = ["lint", "oxlint", "--type-aware", "--deny-warnings"];
const format = ["format", "oxfmt", "--check", "."];
const vitest = ["vitest", "run", "--config", "test/vitest.config.ts"];
const rules = ["rules", ...vitest, "--project", "repository"];
/** The protocol of the last release, as `buf build` wrote it. A shallow clone has it too. */
const releasedProtocol = "test/compatibility/fixtures/protocol.binpb";
const generated = [
  ["generated code", "node", "packages/wire/generate.mjs", "--check"],
  ["reference", "node", "test/reference/main.ts", "--check"],
];

/**
 * Type-aware linting reads the build output of sibling packages, so the build runs first. The build
 * type-checks the sources. Tests are only linted; their other errors surface when they run.
 */
const first = [["types", "node", "packages/cli/bin/start.mjs", "build"]];

/** The longest steps come first, so that all cores finish at about the same time. */
const others = isFast
  ? [rules, ...lintChanged(), format, ...generated]
  : [
      // One run is faster than the `lint` targets, each of which would load the types again.
      [...lint, "packages", "test", "deploy"],
      rules,
      ["unused code", "knip", "--no-progress", "--no-config-hints"],
      format,
      ...generated,
      ["protocol", "buf", "lint", "protos"],
      ["compatibility", "buf", "breaking", "protos", "--against", releasedProtocol],
    ];

/** Returns the step that lints files that differ from `main`, or no step if there are none. */
function lintChanged() {
  const git = (...args) => execFileSync("git", args, { cwd: root, encoding: "utf8" }).split("\n");
  const changed = [
    ...git("diff", "--name-only", "--diff-filter=d", "main"),
    ...git("ls-files", "--others", "--exclude-standard"),
  ];
  const sources = changed.filter((path) => /^(packages|test|deploy)\/.*\.(ts|js|mjs)$/.test(path));
  return sources.length === 0 ? [] : [[...lint, ...sources]];
}

/** Runs one step. @returns {Promise<boolean>} true if it succeeded */
async function run([name, command, ...args]) {
  const startedMs = performance.now();
  const { status, output } = await execute(command, args);
  const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
  const verdict = status === 0 ? "ok" : "FAILED";
  process.stdout.write(`${name.padEnd(16)}${verdict.padEnd(8)}${seconds.padStart(6)} s\n`);
  if (status === 0) return true;
  process.stdout.write(`  $ ${command} ${args.join(" ")}\n${output.replace(/^/gm, "  ")}\n`);
  return false;
}

/** Runs a command, and never rejects. @returns {Promise<{ status: number, output: string }>} */
function execute(command, args) {
  const path = `${root}/node_modules/.bin${delimiter}${process.env.PATH}`;
  const child = spawn(command, args, {
    cwd: root,
    env: { ...process.env, PATH: path },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const chunks = [];
  child.stdout.on("data", (chunk) => chunks.push(chunk));
  child.stderr.on("data", (chunk) => chunks.push(chunk));
  return new Promise((done) => {
    child.on("error", (error) => done({ status: 1, output: error.message }));
    child.on("close", (code) =>
      done({ status: code ?? 1, output: Buffer.concat(chunks).toString().trimEnd() }),
    );
  });
}

/** Runs steps in parallel, one per core. @returns {Promise<boolean>} */
async function runAll(steps) {
  const queue = [...steps];
  const results = [];
  const worker = async () => {
    for (let step = queue.shift(); step !== undefined; step = queue.shift()) {
      results.push(await run(step));
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, worker));
  return results.every(Boolean);
}

const built = await runAll(first);
const held = await runAll(others);
process.exitCode = built && held ? 0 : 1;
