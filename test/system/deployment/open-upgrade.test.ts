/** A platform of the last release, with its open defaults, goes through the steps of an upgrade. */
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { cleanEnvironment, meridian, program } from "../support/program.ts";
import { restartScript } from "./restart-script.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const names = ["a-1", "b-1", "a-global-1", "b-global-1", "c-witness-1"];

test("what was open keeps serving, needs its choices first, and is listed", async (context) => {
  context.skip(!hasEarlierRelease(), "needs the last release in the repository's history");
  await using scratch = new Scratch("open-upgrade");
  const port = await claimPorts("servers");
  const cwd = scratch.path;
  const { environment, run, released, today, etcdctl } = commandsIn(cwd);
  const pids = () => names.map((name) => readFileSync(join(cwd, `${name}.pid`), "utf8"));
  const restart = (path: string) => `sh restart.sh ${cwd} ${process.execPath} ${path}`;
  const upgrade = () =>
    meridian(["fleet", "upgrade", "fleet.yaml", "--command", `${restart(program)} {node}`], {
      cwd,
      environment,
      deadlineMs: 300_000,
    });

  writeFileSync(join(cwd, "restart.sh"), restartScript);
  writeFileSync(join(cwd, "fleet.yaml"), JSON.stringify(fleetAt(cwd, port, false)));
  await released("certs init --platform shop");
  await released("certs issue --fleet fleet.yaml");
  await released("certs issue ann --role admin");
  await released("certs issue web --role client");
  await released("certs key data.keys");
  await released(
    `context add shop --endpoints 127.0.0.1:${port} --region a --authority certificates/ca.pem ` +
      "--certificate certificates/ann.pem --key certificates/ann.key",
  );
  for (const name of names) await run("sh", "-c", `${restart(earlierProgram())} ${name}`);
  const doors = { a: port + 5, b: port + 6, listed: port + 10, created: port + 11 };
  await until("the listed store serves", 90_000, () => released("store show listed"));
  await released(`store create created --protocol etcd --port ${doors.created}`);
  for (const [name, door] of Object.entries(doors))
    await until(`the door ${name}`, 30_000, () => etcdctl(door, `put owner ${name}`));
  await released(`backup create --to ${cwd}/backups/{region} --report-every 24h`);

  const before = pids();
  for (const { code, stdout, stderr } of [await today("fleet check fleet.yaml"), await upgrade()]) {
    expect(code).toBe(2);
    for (const choice of ["doors.etcd.root", "`key: off`", "`allowAll: true`"])
      expect(stdout + stderr).toContain(choice);
  }
  expect(pids()).toEqual(before);

  writeFileSync(join(cwd, "fleet.yaml"), JSON.stringify(fleetAt(cwd, port, true)));
  expect(await today("fleet check fleet.yaml")).toMatchObject({ code: 0 });
  expect(await upgrade()).toMatchObject({ code: 0, stdout: "5 nodes are upgraded\n" });
  const expectServed = async () => {
    for (const [name, door] of Object.entries(doors)) {
      const read = await until(`the door ${name}`, 30_000, () => etcdctl(door, "get owner"));
      expect(read).toBe(`owner\n${name}\n`);
      await etcdctl(door, "put later written");
    }
    const { stdout, stderr } = await until("a healthy platform", 30_000, async () => {
      const status = await today("status");
      return status.code === 0 ? status : undefined;
    });
    const text = (stdout + stderr).replaceAll(/\s+/g, " ");
    expect(text).toMatch(/the stores created, listed are open to every team's clients/);
    expect(text).toContain("each region has its own data at the configured doors of a-1, b-1");
    expect(text).toMatch(/the backup of global to \S+ may be plain text/);
  };
  await expectServed();
  expect(await today("fleet finalize")).toMatchObject({ code: 0 });
  await expectServed();
  expect(await today("fleet diff fleet.yaml")).toMatchObject({ code: 0 });
  expect(await today(`backup verify --to ${cwd}/backups/{region}`)).toMatchObject({ code: 0 });
}, 600_000);

const earlierProgram = () => join(earlierRelease(), "packages/cli/bin/meridian.js");

/** Runs the command of either release, or etcdctl as the client `web`, in a folder. */
function commandsIn(cwd: string) {
  const environment = { MERIDIAN_CONTEXTS: join(cwd, "contexts.json") };
  const run = async (file: string, ...args: readonly string[]) => {
    const env = { ...cleanEnvironment(), ...environment };
    return (await promisify(execFile)(file, args, { cwd, env })).stdout;
  };
  const released = (line: string) => run(process.execPath, earlierProgram(), ...line.split(" "));
  const today = (line: string) => meridian(line.split(" "), { cwd, environment });
  const web = ["--cacert=certificates/ca.pem", "--cert=certificates/web.pem"];
  const etcdctl = (at: number, line: string) =>
    run(
      "etcdctl",
      `--endpoints=127.0.0.1:${at}`,
      ...web,
      "--key=certificates/web.key",
      ...line.split(" "),
    );
  return { environment, run, released, today, etcdctl };
}

/** The fleet file as it was written for the last release, or with the choices that it now needs. */
function fleetAt(folder: string, port: number, hasChoices: boolean): object {
  const choose = (choice: object) => (hasChoices ? choice : {});
  const regionAt = (door: number) => {
    const etcd = { listen: `127.0.0.1:${door}`, ...choose({ root: "/regions/{region}/etcd" }) };
    return { voters: 1, doors: { etcd } };
  };
  const nodes = names.map((name, at) => {
    const doors = name === "a-global-1" && { doors: { ports: `${port + 10}-${port + 11}` } };
    return [name, { address: `127.0.0.1:${port + at}`, ...doors }] as const;
  });
  return {
    platform: "shop",
    address: "127.0.0.1:1",
    data: join(folder, "{node}"),
    certificates: join(folder, "certificates"),
    encryption: { keys: join(folder, "data.keys") },
    global: {
      primary: { region: "a", voters: 1 },
      secondary: { region: "b", voters: 1 },
      witnesses: ["c"],
    },
    regions: { a: regionAt(port + 5), b: regionAt(port + 6) },
    nodes: Object.fromEntries(nodes),
    stores: { listed: { protocol: "etcd", port: port + 10, ...choose({ allowAll: true }) } },
    backup: { to: join(folder, "backups/{region}"), ...choose({ key: "off" }) },
  };
}
