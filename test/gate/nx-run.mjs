/** Has Nx run whole targets, except those that it remembers as passed with the same inputs. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism, constants, tmpdir } from "node:os";
import { join } from "node:path";
import { serveCache } from "./cache-server.mjs";
import { results, stemOf } from "./targets.mjs";
import { serveTurns } from "./turns.mjs";

/** Nx starts more targets than may run, so that the scheduler can choose those that fit. */
const startedPerCore = 6;

/**
 * Runs the targets, and returns a result (`target-run.mjs`) for each.
 * @param {{ root: string, isFresh: boolean, onResult: (result: object) => void }} options
 * `onResult` gets each result that is not remembered, as soon as it is known.
 */
export async function runOnNx(targets, { root, isFresh, onResult }) {
  const pathOf = (target) => join(root, `${stemOf(target)}.json`);
  for (const target of targets) rmSync(pathOf(target), { force: true });
  const scratch = mkdtempSync(join(tmpdir(), "meridian-gate-"));
  process.once("exit", () => rmSync(scratch, { recursive: true, force: true, maxRetries: 3 }));
  const ran = new Map();
  await serveTurns(join(scratch, "socket"), (result) => {
    ran.set(result.label, result);
    onResult(result);
  });
  const log = `${results}/nx.log`;
  const status = await runNx(targets, root, log, {
    ...(await serveCache({ isFresh })),
    GATE_SOCKET: join(scratch, "socket"),
    GATE_STARTED_MS: String(performance.timeOrigin),
    // Nx starts from nothing. Otherwise it trusts the hash of a file whose time has not changed.
    NX_CACHE_DIRECTORY: join(scratch, "cache"),
    NX_WORKSPACE_DATA_DIRECTORY: join(scratch, "data"),
  });
  return targets.map((target) => {
    if (ran.has(target.label)) return ran.get(target.label);
    if (!isFresh && existsSync(pathOf(target))) {
      return { ...JSON.parse(readFileSync(pathOf(target), "utf8")), isRemembered: true };
    }
    const reason = `its target gave no result; Nx exited with ${status}`;
    const outcome = { file: target.files[0], test: "", kind: "wrong", reason, logs: [log] };
    return { label: target.label, outcomes: [outcome], costs: [] };
  });
}

/** Runs Nx with its output in `log`, and returns its status. A signal ends both processes. */
async function runNx(targets, root, log, variables) {
  const names = [...new Set(targets.map(({ name }) => name))];
  const words = ["run-many", `--targets=${names.join()}`, "--outputStyle=static"];
  const parallel = `--parallel=${startedPerCore * availableParallelism()}`;
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("NX_"));
  const output = openSync(join(root, log), "w");
  const nx = spawn(process.execPath, [join(root, "node_modules/.bin/nx"), ...words, parallel], {
    cwd: root,
    env: { ...Object.fromEntries(inherited), ...plainly, ...variables },
    stdio: ["ignore", output, output],
  });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    process.once(signal, () => {
      nx.kill(signal);
      process.exit(128 + constants.signals[signal]);
    });
  }
  const [code, signal] = await once(nx, "exit");
  return code ?? signal;
}

/** No daemon, no process for each plugin, no terminal for each target, and no `.env` files. */
const plainly = {
  NX_DAEMON: "false",
  NX_ISOLATE_PLUGINS: "false",
  NX_NATIVE_COMMAND_RUNNER: "false",
  NX_LOAD_DOT_ENV_FILES: "false",
  NX_TUI: "false",
};
