import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

import type { Installation } from "../system.ts";

const debianProgram = "/usr/bin/etcd";
const installation = "apt-get install --no-install-recommends etcd-server etcd-client";

/**
 * Returns the path of the etcd binary: `MERIDIAN_BENCH_ETCD` if set, otherwise etcd 3.7 or 3.6 in
 * the user's cache, otherwise Debian's.
 */
export function etcdProgram(
  environment: NodeJS.ProcessEnv = process.env,
  home: string = homedir(),
): string {
  const chosen = environment["MERIDIAN_BENCH_ETCD"] ?? "";
  if (chosen !== "") return chosen;
  const cached = ["3.7", "3.6"].map((version) =>
    join(home, `.cache/meridian-programs/etcd-${version}/bin/etcd`),
  );
  return cached.find((path) => existsSync(path)) ?? debianProgram;
}

/** Returns the version of an etcd binary, or the reason why it cannot run. */
export function findEtcd(program: string): Installation {
  try {
    const output = execFileSync(program, ["--version"], { encoding: "utf8", stdio: "pipe" });
    const notes = ["load by a minimal gRPC client", "backend quota of 8 GiB"];
    return { installed: true, version: etcdVersionOf(output), notes };
  } catch {
    const remedy = program === debianProgram ? installation : "check MERIDIAN_BENCH_ETCD";
    return { installed: false, reason: `cannot run ${program}: ${remedy}` };
  }
}

/** Extracts the version from the output of `etcd --version`. */
export function etcdVersionOf(output: string): string {
  return /^etcd Version: (\S+)$/m.exec(output)?.[1] ?? "unknown";
}
