#!/usr/bin/env node
// The entry point of `npm start`, `npm test` and `npm run build`. It installs missing dependencies,
// rebuilds what has changed, and then continues in the same process, so that signals and exit codes
// need no forwarding. It depends only on Node, so it works in a fresh clone. Its own output goes to
// stderr, which leaves stdout to the platform or the tests.
import { spawn } from "node:child_process";
import { existsSync, readFileSync, statSync } from "node:fs";
import { createRequire } from "node:module";
import { constants } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import "./node-version.cjs";

// Node would parse a static import before the check of its version.
const { build, bundle } = await import("./build.mjs");
const { run: runBundle } = createRequire(import.meta.url)("./bundled.cjs");
const root = resolve(dirname(fileURLToPath(import.meta.url)), "../../..");
const modules = join(root, "node_modules");

await start(process.argv.slice(2));

async function start([verb, ...rest]) {
  stopWithNpm();
  if (installNeeded()) {
    say("Installing dependencies (npm ci) ...");
    const [command, ...args] = npm();
    await run(command, [...args, "ci", "--no-audit", "--no-fund"]);
  }
  await build(run);
  if (verb === "dev") {
    // Dozens of processes load the program, and loading it from a bundle takes half the time.
    await runBundle(bundle, ["dev", ...rest]);
  } else if (verb === "test" || verb === "search") {
    const script = verb === "test" ? "test/run.mjs" : "test/search.mjs";
    process.chdir(root);
    process.argv.splice(1, Infinity, join(root, script), ...rest);
    await load(script);
  } else if (verb !== "build") {
    say("usage: start.mjs build|dev|test|search [argument ...]");
    process.exitCode = 2;
  }
}

/**
 * Stops this process when npm is killed. npm forwards SIGINT and SIGTERM but cannot forward
 * SIGKILL. In that case this process or the intermediate shell is reparented, which polling
 * detects.
 */
function stopWithNpm() {
  if (process.env.npm_lifecycle_event === undefined) return;
  const ancestors = () => `${process.ppid} ${parentOf(process.ppid)}`;
  const atStart = ancestors();
  setInterval(() => {
    if (ancestors() !== atStart) process.kill(process.pid, "SIGTERM");
  }, 500).unref();
}

/** Returns another process's parent PID, or undefined if /proc is unavailable. */
function parentOf(pid) {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    return stat.slice(stat.lastIndexOf(")") + 2).split(" ")[1];
  } catch {
    return undefined;
  }
}

/** Whether any package in the lockfile is missing or is installed at a different version. */
function installNeeded() {
  const wanted = join(root, "package-lock.json");
  const installed = join(modules, ".package-lock.json");
  if (!existsSync(installed)) return true;
  if (statSync(installed).mtimeMs >= statSync(wanted).mtimeMs) return false;
  // A checkout updates the lockfile's mtime even if it is unchanged, so compare the contents.
  const there = packagesOf(installed);
  return Object.entries(packagesOf(wanted)).some(([path, entry]) => {
    if (path === "" || !path.includes("node_modules/") || entry.link || entry.optional)
      return false;
    return there[path]?.version !== entry.version;
  });
}

function packagesOf(lockfile) {
  return JSON.parse(readFileSync(lockfile, "utf8")).packages;
}

function npm() {
  const script = process.env.npm_execpath;
  return script === undefined ? ["npm"] : [process.execPath, script];
}

/**
 * Runs a command to completion. If it fails or is interrupted, this process exits with the
 * command's exit code.
 */
function run(command, args, env = process.env) {
  const child = spawn(command, args, { cwd: root, env, stdio: ["ignore", 2, 2] });
  const forward = (signal) => child.kill(signal);
  process.on("SIGINT", forward);
  process.on("SIGTERM", forward);
  return new Promise((done) => {
    child.on("error", ({ message }) => {
      say(`cannot run ${command}: ${message}`);
      process.exit(1);
    });
    child.on("exit", (code, signal) => {
      process.off("SIGINT", forward);
      process.off("SIGTERM", forward);
      if (code === 0) return done();
      process.exit(code ?? 128 + constants.signals[signal]);
    });
  });
}

function load(path) {
  return import(pathToFileURL(join(root, path)).href);
}

function say(text) {
  process.stderr.write(`${text}\n`);
}
