/** Validates the manifests and the chart's output against a real kube-apiserver. */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

import { expect, test } from "vitest";

import type { ApiClient } from "../../programs/kubernetes/api-client.ts";
import { ControlPlane, missingKubernetes } from "../../programs/kubernetes/control-plane.ts";
import { Storage } from "../../programs/kubernetes/storage.ts";
import { meridianOk, root } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";
import { type Manifest, manifestsIn, steps } from "./page.ts";

const helmPrefix = join(homedir(), ".cache/meridian-programs/helm");
const helm = join(helmPrefix, "bin/helm");

/** The page's fleet, and one that overrides every default. */
const fleets = {
  page: `${steps.fleet}backup:
  to: "s3://backups-{region}/$(HOME): #1"
  key: /etc/meridian/keys/{region}.backup
  awsConfig: /etc/meridian/backup/aws.conf
  keep: 7d
`,
  other: `platform: shop
address: "{node}.{set}.shop.svc.cluster.local:7500"
data: /data/meridian-{node}
certificates: off
doors: { ports: 23790-23889, certificates: /srv/stores,
  zookeeper: { listen: "0.0.0.0:181", saslUsers: /srv/zookeeper/users } }
tokens: { secrets: /etc/meridian/tokens.json }
regions: { eu-west: { voters: 3, observers: 1, edges: 2 } }
backup: { to: "/mnt/my backups/of-{region}/shop", reportEvery: 10s }
`,
};

/** Creates a restricted namespace with the objects, and the first pod of each workload. */
async function apply(client: ApiClient, namespace: string, objects: readonly Manifest[]) {
  const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
  await client.call("POST", "/api/v1/namespaces", { metadata: { name: namespace, labels } });
  const create = (apiVersion: string, kind: string, object: object) => {
    const group = apiVersion === "v1" ? "/api/v1" : `/apis/${apiVersion}`;
    const path = `${group}/namespaces/${namespace}/${kind.toLowerCase()}s?fieldValidation=Strict`;
    return client.call("POST", path, { apiVersion, kind, ...object });
  };
  await create("v1", "ServiceAccount", { metadata: { name: "default" } });
  for (const object of objects) {
    await create(object.apiVersion, object.kind, object);
    const { template } = object.spec ?? {};
    if (template === undefined) continue;
    // The Pod Security Standard is enforced on pods, not on the StatefulSet.
    const claim = { name: "data", persistentVolumeClaim: { claimName: "data" } };
    const spec = { ...template.spec, volumes: [...template.spec.volumes, claim] };
    const metadata = { ...template.metadata, name: `${object.metadata.name}-1` };
    const unconfined = { metadata, spec: { ...spec, securityContext: {} } };
    await expect(create("v1", "Pod", unconfined)).rejects.toThrow("violates PodSecurity");
    await create("v1", "Pod", { metadata, spec });
  }
}

const podsOf = (objects: readonly Manifest[]): readonly object[] =>
  objects
    .toSorted((a, b) => a.kind.localeCompare(b.kind))
    .flatMap(({ spec: { template, updateStrategy } = {} }) => {
      if (template === undefined) return [];
      return [[updateStrategy, template.metadata.annotations, template.spec]];
    });

const servicePortsIn = (text: string): readonly object[] =>
  manifestsIn(text).flatMap(({ spec }) => spec?.ports ?? []);

const dataIn = (text: string): readonly object[] =>
  manifestsIn(text).flatMap(({ data }) => (data?.["contexts.json"] === undefined ? [] : [data]));

test("a restricted namespace accepts the manifests, and the same pods from the chart", async ({
  skip,
}) => {
  skip(missingKubernetes !== undefined, missingKubernetes);
  skip(!existsSync(helm), `micromamba create -y -p ${helmPrefix} -c conda-forge kubernetes-helm`);
  await using scratch = new Scratch("api-server");
  await using storage = await Storage.start(scratch, "Meridian");
  await using plane = new ControlPlane(scratch);
  const { client } = await plane.startApiServer("api", [storage.address]);
  for (const [name, text] of Object.entries(fleets)) {
    const [file, out] = [join(scratch.path, `${name}.yaml`), join(scratch.path, name)];
    // An indented first line must not change the indentation of the ConfigMap.
    writeFileSync(file, ` # ${name}\n${text}`);
    await meridianOk(["fleet", "render", file, "--to", out, "--image", "example.net/meridian:7"]);
    const plain = readFileSync(join(out, "kubernetes/eu-west.yaml"), "utf8");
    expect(plain).toContain("image: example.net/meridian:7");
    const chart = [join(root, "deploy/helm/meridian"), "--values", join(out, "helm/eu-west.yaml")];
    const chartOf = (release: string): string =>
      execFileSync(helm, ["template", release, ...chart], { encoding: "utf8" });
    const charted = chartOf("meridian");
    await apply(client, `${name}-manifests`, manifestsIn(plain));
    await apply(client, `${name}-chart`, manifestsIn(charted));
    // Kubernetes reads YAML 1.1, in which a bare `no` is false.
    await apply(client, `${name}-no`, manifestsIn(chartOf("no")));
    expect(podsOf(manifestsIn(charted))).toEqual(podsOf(manifestsIn(plain)));
    expect(dataIn(charted)).toEqual(dataIn(plain));
    expect(manifestsIn(plain).at(-1)?.kind).toBe("Deployment");
    expect(servicePortsIn(charted)).toEqual(servicePortsIn(plain));
    expect(/name: store-23889\s+port: 23889/.test(charted)).toBe(name === "other");
  }
  const monitoring = readFileSync(join(scratch.path, "page/monitoring/kubernetes.yaml"), "utf8");
  await apply(client, "monitoring", manifestsIn(monitoring));
});

test("the chart's values change the backup, or are refused with a remedy", async ({ skip }) => {
  skip(!existsSync(helm), `micromamba create -y -p ${helmPrefix} -c conda-forge kubernetes-helm`);
  await using scratch = new Scratch("chart");
  const cwd = scratch.path;
  for (const [name, text] of Object.entries({ with: fleets.page, without: steps.fleet })) {
    writeFileSync(join(cwd, "fleet.yaml"), text);
    await meridianOk(["fleet", "render", "--to", name, "--format", "helm"], { cwd });
  }
  const chart = (folder: string, backup: object, more: object = {}): string => {
    const values = ["--values", `${folder}/helm/eu-west.yaml`, "--values", "-"];
    const words = ["template", "meridian", join(root, "deploy/helm/meridian"), ...values];
    const input = JSON.stringify({ backup, ...more });
    return execFileSync(helm, words, { cwd, input, encoding: "utf8", stdio: "pipe" });
  };
  const own = { to: "/mnt/b/{region}", keep: "30d", claim: "nfs", serviceAccount: "backup" };
  const agent = manifestsIn(chart("with", own)).find(({ kind }) => kind === "Deployment");
  const pod = agent?.spec?.template?.spec;
  expect(pod).toMatchObject({ serviceAccountName: "backup" });
  expect(pod?.containers[0]?.args.join(" ")).toMatch(/--to \/mnt\/b\/\{region\} .* --keep 30d$/);
  expect(pod?.containers[0]?.volumeMounts).toContainEqual({ name: "backups", mountPath: "/mnt/b" });
  const claim = { name: "backups", persistentVolumeClaim: { claimName: "nfs" } };
  expect(pod?.volumes).toContainEqual(claim);
  expect(() => chart("with", { to: "/mnt/b" })).toThrow("such as /mnt/backups/{region}");
  expect(() => chart("with", { keep: 7 })).toThrow("a duration with its unit");
  expect(() => chart("with", { key: "/srv/key" })).toThrow("no Secret is mounted");
  // Helm reads an unquoted `off` as false.
  for (const key of ["off", false]) {
    expect(chart("with", { key })).toContain("- --unencrypted\n");
    expect(chart("with", { key })).not.toContain("- --key\n");
  }
  const restoring = { restore: ["--restore", "s3://$b/{region}"], serviceAccount: "restore" };
  const sets = chart("without", {}, restoring);
  expect(sets).toContain("serviceAccountName: restore\n");
  expect(sets).toMatch(/- \$\(NODE\)\s+- --restore\s+- s3:\/\/\$\$b\/\{region\}\n/);
  expect(chart("without", {})).not.toContain("Deployment");
  expect(() => chart("without", own)).toThrow("the fleet file has no `backup`");
});
