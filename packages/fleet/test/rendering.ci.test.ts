import { ConfigError, yaml } from "@meridian/input";
import { type NodeConfig, parseNodeConfig } from "@meridian/server/config";
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { type Fleet, nodeConfig, parseFleet } from "../src/deployment/fleet.ts";
import { rendered, type Rendering, renderings } from "../src/deployment/rendering.ts";

const head = 'platform: shop\naddress: "{node}.{set}:7500"\nregions: { eu: { voters: 2 } }\n';

/** Renders a fleet with these lines starting at line 4, and returns the generated text. */
function textOf(kind: Rendering, ...lines: readonly string[]): string {
  const files = rendered(parseFleet("fleet.yaml", head + lines.join("\n")), kind, "meridian:1");
  return files.map(({ path, text }) => `${path}\n${text}`).join("");
}

test.each([
  ["/var/lib/meridian/{node}", "/var/lib/meridian"],
  ["/data/meridian-{node}", "/data"],
  ["/data/{region}/{node}", "/data"],
  ["/data/meridian", "/data/meridian"],
])("the data in %s lies in a volume at %s", (data, volume) => {
  expect(textOf("kubernetes", `data: ${data}`)).toMatch(new RegExp(`mountPath: ${volume}\n`));
});

test.each([
  [["data: data/{node}"], /:4:\d+: data: a container requires an absolute path/],
  [["data: /data-{node}"], /:4:\d+: data: a mount at \/ would hide/],
  [["certificates: certificates"], /:4:\d+: certificates: a container requires an absolute path/],
  [["encryption: { keys: /var/lib/meridian/k }"], /data: .* is the data volume/],
  [
    ["nodes:", "  eu-2: { address: '10.0.0.1:7500' }"],
    /:5:\d+: nodes\.eu-2\.address: .*unreachable/,
  ],
  [["nodes:", "  eu-2: { address: 'b:7501' }"], /:5:\d+: nodes\.eu-2\.address: .*differ/],
  [["metrics: 0.0.0.0:7500"], /:4:\d+: metrics: port 7500 is already used by `listen`/],
])("pods refuse %j", (lines, message) => {
  expect(() => textOf("kubernetes", ...lines)).toThrow(message);
});

test("a changed file replaces pods and containers", () => {
  for (const kind of ["kubernetes", "compose"] as const) {
    const sums = ["", "reads: lease"].map((line) => /checksum.*/.exec(textOf(kind, line))?.[0]);
    expect(sums[0]).not.toBe(sums[1]);
  }
});

test("the kubelet asks no metrics port that is closed or protected", () => {
  expect(textOf("kubernetes", "metrics: 0.0.0.0:9400")).toContain("/readyz");
  expect(textOf("kubernetes")).not.toContain("httpGet");
  const guarded = "metrics: { listen: '0.0.0.0:9400', certificates: required }";
  expect(textOf("kubernetes", guarded)).not.toContain("httpGet");
});

test("without a metrics port, every probe of readiness asks the node itself", () => {
  expect(textOf("kubernetes")).toMatch(/readinessProbe:\s+exec:[^:]+:[^:]+ fleet ready /);
  expect(textOf("compose")).toMatch(/healthcheck:\s+test:[^:]+- ready\n[^:]+- eu-2\n/);
});

test("a node's pod gets the files of a restore from a Secret that need not exist", () => {
  const text = textOf("kubernetes");
  expect(text).toMatch(/secretName: meridian-restore\s+defaultMode: 288\s+optional: true/);
  expect(text).toMatch(/name: restore\s+mountPath: \/run\/meridian-restore\n/);
  expect(text).toMatch(/name: AWS_CONFIG_FILE\s+value: \/run\/meridian-restore\/aws.conf\n/);
});

test("Compose publishes the ports and mounts the files", () => {
  const doors = "doors: { etcd: { listen: '0.0.0.0:2379' } }";
  const text = textOf("compose", doors, "tokens: { secrets: /etc/meridian/tokens.json }");
  expect(text).toContain("127.0.0.1::2379");
  expect(text).toContain("./files:/etc/meridian:ro");
  expect(text).toContain("compose/files/certificates/.keep");
});

test("systemd lets a node write its data and open a low port", () => {
  expect(textOf("systemd")).not.toContain("fleet.conf");
  const text = textOf("systemd", "data: /srv/100%/{node}", "metrics: 0.0.0.0:940");
  expect(text).toContain('ReadWritePaths="-/srv/100%%/eu-2"');
  expect(text).toContain("AmbientCapabilities=CAP_NET_BIND_SERVICE");
});

const oneOf = (...values: readonly unknown[]) => fc.constantFrom(...values);
const choices = {
  address: oneOf("{node}.{set}:7500", "{node}.example.net:7400", "10.0.0.1:7400"),
  addressFrom: oneOf({ "{region}": "{node}.internal:7400" }, { no: "gateway:443" }),
  listen: oneOf("0.0.0.0:7400", "[::]:7400"),
  data: oneOf("/data/{node}", "/data/m-{node}", "/data", "/srv/{region}/{node}", "data/{node}"),
  certificates: oneOf("off", "/etc/meridian/certificates", "/srv/tls/{set}", "tls"),
  plain: oneOf("accept"),
  metrics: oneOf("0.0.0.0:9400", { listen: "0.0.0.0:9401", certificates: "required" }),
  doors: oneOf(
    { etcd: { listen: "0.0.0.0:2379", root: "/regions/{region}/k" } },
    { zookeeper: { listen: "0.0.0.0:2181", saslUsers: "/etc/meridian/users" } },
  ),
  backend: oneOf({ address: "etcd://e/app/", auth: "/srv/etcd/{node}" }, [{ address: "meridian" }]),
  encryption: oneOf({ keys: "/etc/meridian/keys/{region}.keys" }),
  tokens: oneOf({ secrets: "/etc/meridian/tokens.json" }, { secrets: "tokens.json" }),
  limits: oneOf({ streamsMax: 5 }, { mirrorBytes: 2_000_000 }, { callers: { default: {} } }),
  timeouts: oneOf({ tickMs: 20 }, { electionMs: 900 }),
  traces: oneOf({ endpoint: "http://collector:4318", sample: 0.5 }),
  reads: oneOf("lease", "quorum"),
  log: oneOf({ level: "warn" }),
};
const settings = (keysMax: number) =>
  fc
    .tuple(fc.record(choices), fc.subarray(Object.keys(choices), { maxLength: keysMax }))
    .map(([all, keys]) =>
      Object.fromEntries(Object.entries(all).filter(([k]) => keys.includes(k))),
    );
const few = fc.integer({ min: 0, max: 1 });
const region = fc
  .tuple(
    fc.record({ voters: fc.integer({ min: 1, max: 2 }), observers: few, edges: few }),
    settings(1),
  )
  .map(([counts, own]) => ({ ...counts, ...own }));
const group = (name: string): object => ({ region: name, voters: 1 });
const fleets = fc
  .tuple(settings(6), region, fc.option(region), settings(1), settings(1))
  .map(([top, eu, no, set, node]) => ({
    platform: "shop",
    address: "{node}.example.net:7400",
    ...top,
    ...(no && { global: { primary: group("eu"), secondary: group("no"), witnesses: ["us"] } }),
    regions: { eu, ...(no && { no }) },
    sets: { eu: set },
    nodes: { "eu-1": node },
  }));

/** The parts of a rendered pod or service that a node depends on. */
interface Provided {
  readonly mounts: readonly string[];
  readonly volume: string | undefined;
  readonly ports: readonly number[];
}

interface HelmSet {
  readonly name: string;
  readonly ports: readonly { port: number }[];
  readonly pod: { containers: { volumeMounts: { name: string; mountPath: string }[] }[] };
}

function providedBy(kind: "compose" | "helm", values: readonly unknown[], name: string): Provided {
  if (kind === "compose") {
    type Service = Partial<Record<"volumes" | "ports", string[]>>;
    const { volumes = [], ports = [] } =
      (values[0] as { services: Record<string, Service> }).services[name] ?? {};
    return {
      mounts: volumes.map((each) => each.split(":")[1] ?? ""),
      volume: volumes.find((each) => each.startsWith(`${name}:`))?.split(":")[1],
      ports: ports.map((each) => Number(each.split("::")[1])),
    };
  }
  const sets = values.flatMap((each) => (each as { sets: HelmSet[] }).sets);
  const set = sets.find((each) => each.name === name.replace(/-\d+$/, ""));
  const mounts = set?.pod.containers[0]?.volumeMounts ?? [];
  return {
    mounts: mounts.map(({ mountPath }) => mountPath),
    volume: mounts.find((mount) => mount.name === "data")?.mountPath,
    ports: set?.ports.map(({ port }) => port) ?? [],
  };
}

/** Finds paths and ports in the text of a configuration, independently of the renderer's lists. */
function expectProvided(
  { data, ...config }: NodeConfig,
  { mounts, volume, ports }: Provided,
): void {
  if (data !== undefined) expect(`${data}/`.startsWith(`${volume}/`)).toBe(true);
  const text = JSON.stringify(config);
  for (const [, directory] of text.matchAll(/(?<!"root":)"(\/[^"]*)\/[^"/]+"/g)) {
    expect(mounts).toContain(directory);
  }
  for (const [, port] of text.matchAll(/"listen":"[^"]*:(\d+)"/g)) {
    expect(ports).toContain(Number(port));
  }
}

function expectFaithful(fleet: Fleet, kind: Rendering): void {
  const files = rendered(fleet, kind, "meridian:1");
  const isRead = kind === "compose" || kind === "helm";
  const values = files.map(({ text }): unknown => isRead && yaml().parse(text, { version: "1.1" }));
  for (const { name } of fleet.nodes) {
    const config = nodeConfig(fleet, name);
    if (isRead) expectProvided(config, providedBy(kind, values, name));
    if (kind !== "config") continue;
    const { text = "" } = files.find(({ path }) => path === `config/${name}.yaml`) ?? {};
    expect(parseNodeConfig(`/srv/${name}.yaml`, text)).toEqual(config);
  }
}

test("a fleet renders to what `server --fleet` runs, or is refused with its line", async () => {
  const passed = new Map<Rendering, number>();
  const property = fc.property(fleets, (document) => {
    const text = yaml().stringify(document, { aliasDuplicateObjects: false });
    const orRefused = <T>(work: () => T): T | undefined => {
      try {
        return work();
      } catch (error) {
        if (!(error instanceof ConfigError)) throw error;
        // Line 1 is `platform`, where a problem without a location would be reported.
        if (error.problems.some(({ line }) => line <= 1)) throw error;
        return undefined;
      }
    };
    const fleet = orRefused(() => parseFleet("/srv/fleet.yaml", text));
    if (fleet === undefined) return;
    for (const kind of renderings) {
      orRefused(() => {
        expectFaithful(fleet, kind);
        passed.set(kind, (passed.get(kind) ?? 0) + 1);
      });
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 50 });
  expect(renderings.filter((kind) => (passed.get(kind) ?? 0) < 10)).toEqual([]);
});

test("a fleet file that begins with a long indented comment reaches the pods whole", () => {
  const fleet = parseFleet("fleet.yaml", ` # ${"production ".repeat(20)}\n${head}`);
  const [values] = rendered(fleet, "helm", "meridian:1");
  expect(yaml().parse(values?.text ?? "")).toMatchObject({ fleet: fleet.text });
});
