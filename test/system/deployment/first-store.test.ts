/** The platforms that need no file serve stores. Their ports are fixed, so they get a namespace. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect, test } from "vitest";

import { LoggedProcess } from "../../programs/logged-process.ts";
import { until } from "../support/condition.ts";
import { cleanEnvironment, program } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";
import { Network, permitsNetworks } from "./network.ts";

test("a bare server and a local platform on one machine each get a store", async ({ skip }) => {
  skip(!permitsNetworks(), "needs the right to create network namespaces");
  await using scratch = new Scratch("first-store");
  using network = await Network.of(1);
  const command = (line: string) => [
    ...network.enter(0),
    process.execPath,
    program,
    ...line.split(" "),
  ];
  const run = (line: string) =>
    promisify(execFile)("nsenter", command(line), { env: cleanEnvironment() });
  const start = (name: string, flags: string): LoggedProcess => {
    const data = join(scratch.path, name);
    return new LoggedProcess(`${data}.log`, ["nsenter", ...command(name + flags), "--data", data]);
  };
  await using _server = start("server", "");
  await using _local = start("dev", " --profile small --nodes 1 --headless --base-port 8400");
  for (const [port, door] of [
    [7_400, 23_790],
    [8_401, 23_791],
  ]) {
    const at = `--endpoints 127.0.0.1:${port}`;
    await until("the platform serves", 30_000, () => run(`put /hello world ${at}`));
    const { stdout } = await run(`store create payments --protocol etcd ${at}`);
    expect(stdout).toBe(`etcdctl --endpoints 127.0.0.1:${door}\n`);
  }
});
