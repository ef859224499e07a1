/** Runs the Kubernetes page, with this file acting as the kubelet. */
import { execFile, execFileSync, spawnSync } from "node:child_process";
import { chmodSync, chownSync, copyFileSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { existsSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect, test, type TestContext } from "vitest";

import { LoggedProcess } from "../../programs/logged-process.ts";
import { until } from "../support/condition.ts";
import { root } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";
import { addressOf, type Family, Network, permitsNetworks } from "./network.ts";
import { manifestsIn, type PodSpec, regions, steps } from "./page.ts";
import { sandbox, type Surroundings } from "./sandbox.ts";

/** The page's fleet with eight nodes, a store, and a data path with a placeholder inside a name. */
const fleet = `data: /data/meridian-{node}\n${steps.fleet}`
  .replace(/(?<!eu-west: \{ )voters: 3/g, "voters: 1")
  .replace("us-west, us-west, ", "")
  .replace(
    "doors: {",
    "stores: { team: { protocol: etcd, port: 23790, allowAll: true } }\n$& ports: 23790-23799,",
  );

/** The machine that runs a pod. */
type Place = Pick<Surroundings, "network" | "hosts"> & Partial<Pick<Surroundings, "environment">>;

/** A started pod. `type` runs a command in it. */
interface RunningPod {
  readonly process: LoggedProcess;
  readonly probe: () => Promise<string>;
  readonly untilReady: () => Promise<void>;
  readonly type: (line: string) => Promise<string>;
}

/** A pod of a StatefulSet or a Deployment. */
interface Pod {
  readonly name: string;
  readonly host: string;
  readonly spec: PodSpec;
  /** The manifests of the pod's region. */
  readonly text: string;
}

function podsIn(folder: string): readonly Pod[] {
  return regions.flatMap((region) => {
    const text = readFileSync(join(folder, `out/kubernetes/${region}.yaml`), "utf8");
    return manifestsIn(text).flatMap(
      ({ metadata: { name: set }, spec: { template, replicas = 0 } = {} }) => {
        if (template === undefined) return [];
        return Array.from({ length: replicas }, (_, index) => {
          const name = `${set}-${index + 1}`;
          const host = `${name}.${set}.meridian-${region}.svc.cluster.local`;
          return { name, host, spec: template.spec, text };
        });
      },
    );
  });
}

/** Populates a volume as the kubelet does: owned by root and the pod's `fsGroup`. */
function volumeOf({ name: pod, spec, text }: Pod, name: string, scratch: string): string {
  const folder = join(scratch, `${pod}-${name}`);
  if (existsSync(folder)) return folder;
  const own = (path: string, mode: number): void => {
    chownSync(path, 0, spec.securityContext.fsGroup);
    chmodSync(path, mode);
  };
  mkdirSync(folder);
  own(folder, 0o2775);
  const volume = spec.volumes.find((each) => each.name === name);
  if (volume === undefined) return folder;
  if (volume.secret === undefined) {
    const { data = {} } =
      manifestsIn(text).find(({ metadata }) => metadata.name === volume.configMap?.name) ?? {};
    for (const [file, content] of Object.entries(data)) writeFileSync(join(folder, file), content);
    return folder;
  }
  const { secretName, defaultMode, items } = volume.secret;
  const [, files = ""] = new RegExp(`Secret ${secretName} with (.*)`).exec(text) ?? [];
  const source = join(scratch, "operator", /certificates$/.exec(secretName)?.[0] ?? "");
  for (const file of items?.map(({ key }) => key) ?? files.split(" ").filter(Boolean)) {
    copyFileSync(join(source, file), join(folder, file));
    own(join(folder, file), defaultMode);
  }
  return folder;
}

async function run([program = "", ...words]: readonly string[]): Promise<string> {
  return (await promisify(execFile)(program, words, { timeout: 120_000 })).stdout;
}

/** Starts a pod with a new root file system and its existing volumes. */
export function startPod(pod: Pod, scratch: string, place: Place): RunningPod {
  const [container] = pod.spec.containers;
  if (container === undefined) throw new Error(`${pod.name} has no container`);
  const folder = join(scratch, `${pod.name}-root`);
  rmSync(folder, { recursive: true, force: true });
  const inside = sandbox(folder, {
    ...place,
    user: pod.spec.securityContext.runAsUser,
    group: pod.spec.securityContext.runAsGroup,
    mounts: container.volumeMounts.map(({ name, mountPath, readOnly }) => {
      return { source: volumeOf(pod, name, scratch), target: mountPath, isWritable: !readOnly };
    }),
    environment: {
      ...place.environment,
      ...Object.fromEntries(container.env.map(({ name, value = pod.name }) => [name, value])),
    },
  });
  const args = container.args.map((word) => word.replace("$(NODE)", pod.name));
  const process = new LoggedProcess(join(scratch, `${pod.name}.log`), [
    ...inside,
    "meridian",
    ...args,
  ]);
  const probe = () => run([...inside, ...container.startupProbe.exec.command]);
  const untilReady = async (): Promise<void> => {
    await until(`${pod.name} is ready`, 30_000, async () => !process.isRunning || (await probe()));
    if (!process.isRunning) throw new Error(process.lines().join("\n"));
  };
  const type = (line: string) => run([...inside, ...line.split(" ")]);
  return { process, probe, untilReady, type };
}

/** Declares the test of the page for each address family. */
export function testPods(families: readonly Family[]): void {
  test.for(families)(
    "pods on %s take writes as their user, and keep them when all are replaced",
    (family, context) => expectLastingWrites(family, context),
  );
}

async function expectLastingWrites(family: Family, { skip }: TestContext): Promise<void> {
  const canSwitch = spawnSync("setpriv", ["--reuid=10001", "true"]).status === 0;
  skip(!permitsNetworks() || !canSwitch, "namespaces and other users are not permitted here");
  skip((statSync(root).mode & 0o005) !== 0o005, "other users may not read this checkout");
  skip(spawnSync("etcdctl", ["version"]).status !== 0, "needs etcdctl: apt install etcd-client");
  await using scratch = new Scratch("pods");
  using network = await Network.of(9, family);
  const home = join(scratch.path, "operator");
  mkdirSync(home);
  writeFileSync(join(home, "fleet.yaml"), fleet);
  execFileSync("chown", ["-R", "1000", home]);
  const machine = join(scratch.path, "operator-root");
  const operator = sandbox(machine, {
    network: network.enter(8),
    hosts: "",
    user: 1_000,
    group: 1_000,
    mounts: [{ source: home, target: "/home", isWritable: true }],
    environment: { HOME: "/home" },
  });
  const type = (script: string) => run([...operator, "sh", "-ec", `cd; ${script}`]);
  await type(steps.prepare);
  const pods = podsIn(home);
  expect(pods).toHaveLength(8);
  const hosts = pods.map(({ host }, index) => `${addressOf(index, family)} ${host}\n`).join("");
  writeFileSync(join(machine, "etc/hosts"), hosts);

  const running: RunningPod[] = [];
  const startPods = (count: number): void => {
    for (const pod of pods.slice(running.length, count)) {
      running.push(startPod(pod, scratch.path, { network: network.enter(running.length), hosts }));
    }
  };
  const stopPods = () =>
    Promise.all(running.splice(0).map(({ process }) => process.stop("SIGTERM")));
  try {
    // The first pod is a global voter, which responds but has no quorum.
    startPods(1);
    await until("the probe finds a member that is not ready", 30_000, async () => {
      await expect(running[0]?.probe()).rejects.toMatchObject({
        code: 1,
        stdout: expect.stringContaining("is not ready: waiting for it to") as string,
      });
      return true;
    });
    startPods(pods.length);
    for (const { untilReady } of running) await untilReady();
    await type(steps.write);
    const inStore = steps.write.replace(/^meridian.*?(?=^etcdctl)/ms, "");
    await until("the store opens", 60_000, () => type(inStore.replace(":2379", ":23790")));
    // The pod's user has no home directory.
    expect(await running[0]?.type("meridian context list -o json")).toContain("contexts");

    await stopPods();
    startPods(pods.length);
    const read = steps.write
      .replace(/^meridian context add.*\n.*\n/m, "")
      .replace("put /global/motto hello", "get /global/motto")
      .replace("put greeting hello", "get greeting");
    const values = await until("the new pods answer", 60_000, () => type(read));
    expect(values).toBe("hellogreeting\nhello\n");
  } finally {
    await stopPods();
  }
}
