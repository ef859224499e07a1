import { type ChildProcess, spawn } from "node:child_process";

import { allocatorEnvironment, type ServerReport } from "@meridian/server/process";

import type { PlannedProcess, Profile } from "../picture.ts";
import { type ProcessObserver, type Report, SupervisedProcess } from "./supervised-process.ts";

/** Options for `NodeProcess`. */
export interface ProcessOptions {
  readonly plan: PlannedProcess;
  readonly profile: Exclude<Profile, "small">;
  /** Path of bin/meridian.js. */
  readonly program: string;
  /** Configuration files of the process's nodes. */
  readonly configs: readonly string[];
  /** One PID file per node, present while the process runs. */
  readonly pidFiles: readonly string[];
  /** File that the process's output is appended to. */
  readonly log: string;
}

/** Runs nodes in a child process. */
export class NodeProcess extends SupervisedProcess {
  constructor(options: ProcessOptions, observer: ProcessObserver) {
    super({ ...options, launch: (output, report) => launch(options, output, report) }, observer);
  }
}

/**
 * V8 heap limits. A small young generation keeps the memory use of three dozen idle processes low.
 * The old generation's size is only an upper bound.
 */
const heapFlags: Readonly<Record<Exclude<Profile, "small">, readonly string[]>> = {
  backends: ["--max-semi-space-size=8", "--max-old-space-size=1024"],
  groups: ["--max-semi-space-size=8", "--max-old-space-size=1024"],
  compact: ["--max-semi-space-size=8", "--max-old-space-size=1024"],
  full: ["--max-semi-space-size=4", "--max-old-space-size=512"],
};

/**
 * Limits on V8 inlining. All processes of a new platform optimize the same functions at once, which
 * takes a third of the CPU time of the first writes. Less inlining cuts that cost by a third
 * without slowing the code.
 */
const inliningFlags: readonly string[] = [
  "--max-inlined-bytecode-size=100",
  "--max-inlined-bytecode-size-cumulative=200",
];

function launch(
  { program, configs, profile }: ProcessOptions,
  output: number,
  report: Report,
): ChildProcess {
  // Dozens of processes share one machine, so each returns its spare memory when it is quiet.
  const flags = [...heapFlags[profile], ...inliningFlags, "--memory-reducer", program, "server"];
  const child = spawn(
    process.execPath,
    [...flags, ...configs.flatMap((config) => ["--config", config])],
    {
      env: { ...allocatorEnvironment, ...process.env },
      stdio: ["ignore", output, output, "ipc"],
    },
  );
  child.on("message", (said: ServerReport) => {
    report(said.kind === "failed" ? said.message : undefined);
  });
  return child;
}
