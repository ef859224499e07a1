/** Tests `--timeout` against a node that stops answering, and time limits of months. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { meridian } from "../support/program.ts";
import { Proxies } from "../support/proxy.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const scratch = new Scratch("time-limits");
const value = "the last words";
const environment = { MERIDIAN_ENDPOINTS: "" };
let proxies: Proxies;
/** A doomed node hangs when it is about to send `value`, as in the middle of a snapshot. */
let state: "well" | "doomed" | "hung" = "well";

const run = (...args: string[]) => meridian(args, { environment, deadlineMs: 120_000 });

beforeAll(async () => {
  const listen = `127.0.0.1:${await claimPorts("servers")}`;
  proxies = await Proxies.before([listen], () => ({
    fromClient() {},
    fromServer(chunk, pass) {
      if (state === "doomed" && chunk.includes(value)) state = "hung";
      if (state !== "hung") pass(chunk);
      return true;
    },
  }));
  environment.MERIDIAN_ENDPOINTS = proxies.addressOf(listen);
  const places = ["--listen", listen, "--advertise", proxies.addressOf(listen)];
  const node = new RunningCommand(["server", ...places, "--data", join(scratch.path, "data")], {});
  const { code, stderr } = await run("put", "/a", value, "--timeout", "2m");
  if (code !== 0) throw new Error(stderr + node.stderr);
});
beforeEach(() => {
  state = "well";
});
afterAll(async () => {
  await proxies[Symbol.asyncDispose]();
  await scratch[Symbol.asyncDispose]();
});

test("a backup whose node hangs ends with its time limit, and leaves no file", async () => {
  state = "doomed";
  const to = join(scratch.path, "once");
  const { code, stderr } = await run("backup", "create", "--to", to, "--timeout", "5s");
  expect(stderr).toContain("local has not responded for 5000 ms");
  expect(code).toBe(3);
  expect(readdirSync(to)).toEqual([]);
});

test("a continuous backup reports a hung node, and outlasts it", async () => {
  state = "doomed";
  const flags = ["--to", join(scratch.path, "follow"), "--follow", "--timeout", "5s"];
  await using backup = new RunningCommand(["backup", "create", ...flags], environment);
  const said = (text: string) =>
    until(text, 60_000, () => backup.stderr.includes(text) || undefined);
  await said("local has not responded for 5.0s; still trying");
  state = "well";
  proxies.cut();
  await said("is complete; recording changes");
  backup.signal("SIGTERM");
  expect(await backup.ended).toBe(0);
});

test("the search for a node ends with the time limit", async () => {
  state = "hung";
  const { code, stderr } = await run("member", "list", "--timeout", "2100");
  expect(stderr).toContain("2100 ms");
  expect(code).toBe(3);
});

test.each([
  ["put /b 1", ""],
  ["changes --from start --once", ""],
  ["member list", ""],
  ["lock /lock", " -- true"],
])("%s takes a time limit of months", async (command, rest) => {
  const { code, stderr } = await run(...`${command} --timeout 90d${rest}`.split(" "));
  expect(stderr).not.toContain("TimeoutOverflow");
  expect({ code, stderr }).toMatchObject({ code: 0 });
});
