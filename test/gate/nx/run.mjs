/** Has Nx run whole targets, except those that it remembers as passed with the same inputs. */
import { once } from "node:events";
import { existsSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism, constants, tmpdir } from "node:os";
import { join } from "node:path";
import { refuse } from "../arguments.mjs";
import { results, stemOf } from "../targets.mjs";
import { spawnTethered } from "../tether.mjs";
import { isFailure } from "../vitest-run.mjs";
import { ResultFolder, serveCache } from "./cache-server.mjs";
import { writePlan } from "./plan.mjs";
import { serveTurns } from "./turns.mjs";

/** Nx starts more targets than may run, so that the scheduler can choose those that fit. */
const startedPerCore = 6;

/** The longest path of a socket that Linux and macOS both accept. */
const socketBytesMax = 103;

/**
 * Runs the targets, and returns a result (`target-run.mjs`) for each.
 * @param {{ root: string, files: string[], isFresh: boolean, onResult: Function }} options
 * `files` are all of the checkout. `onResult` gets each result that is not remembered, at once.
 */
export async function runOnNx(targets, { root, files, isFresh, onResult }) {
  const pathOf = (target) => join(root, `${stemOf(target)}.json`);
  for (const target of targets) rmSync(pathOf(target), { force: true });
  const scratch = mkdtempSync(join(tmpdir(), "meridian-gate-"));
  process.once("exit", () => rmSync(scratch, { recursive: true, force: true, maxRetries: 3 }));
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    process.once(signal, () => process.exit(128 + constants.signals[signal]));
  }
  const socket = join(scratch, "socket");
  if (Buffer.byteLength(socket) > socketBytesMax) {
    refuse(`the path of the gate's socket is too long: ${socket}`, "set TMPDIR to a shorter path");
  }
  const plan = join(scratch, "plan.json");
  writePlan(plan, root, files);
  const cache = new ResultFolder();
  cache.prepare();
  const ran = new Map();
  await serveTurns(socket, (result) => {
    if (result.outcomes.some(isFailure)) cache.remove(result.entry);
    ran.set(result.label, result);
    onResult(result);
  });
  const log = `${results}/nx.log`;
  const status = await runNx(targets, root, log, {
    ...(await serveCache(cache, { isFresh })),
    GATE_SOCKET: socket,
    GATE_PLAN: plan,
    GATE_STARTED_MS: String(performance.timeOrigin),
    // Nx starts from nothing. Otherwise it would keep an earlier plan, and results of its own.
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

/** Runs Nx with its output in `log`, and returns its status. */
async function runNx(targets, root, log, variables) {
  const names = [...new Set(targets.map(({ name }) => name))];
  const words = ["run-many", `--targets=${names.join()}`, "--outputStyle=static"];
  const parallel = `--parallel=${startedPerCore * availableParallelism()}`;
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("NX_"));
  const output = openSync(join(root, log), "w");
  const { child: nx } = spawnTethered([join(root, "node_modules/.bin/nx"), ...words, parallel], {
    cwd: root,
    env: { ...Object.fromEntries(inherited), ...plainly, ...variables },
    stdio: ["ignore", output, output],
  });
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
