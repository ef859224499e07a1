import { yaml } from "@meridian/input";
import { expect, test } from "vitest";

import { checkFleet } from "../src/deployment/fleet-check.ts";
import { rendered, type Rendering, renderings } from "../src/deployment/rendering.ts";
import { backupAgentsOf, parseFleet } from "../src/file.ts";

const head = 'platform: shop\naddress: "{node}.{set}:7400"\nregions: { eu: { voters: 1 } }\n';
const to = 'to: "/mnt/backups/{region}"';

/** A fleet with this `backup` in line 4. */
const fleetWith = (backup: string, more = "") =>
  parseFleet("fleet.yaml", `${head}backup: { ${backup} }\n${more}`);

function fileOf(kind: Rendering, name: string, backup: string, more = ""): string {
  const files = rendered(fleetWith(backup, more), kind, "meridian:1");
  return files.find(({ path }) => path === `${kind}/${name}`)?.text ?? "";
}

test.each([
  [
    "to: /mnt/backups/",
    'to: each cluster needs a location of its own: write "/mnt/backups/{region}"',
  ],
  ['to: "backups/{region}"', "to: expected an absolute directory or s3://BUCKET/FOLDER"],
  ['to: "gs://b/{region}"', "to: expected an absolute directory or s3://BUCKET/FOLDER"],
  ['to: "s3:///{region}"', "to: expected an absolute directory or s3://BUCKET/FOLDER"],
  ['to: "~/b/{region}"', "to: ~ is not expanded here"],
  ['to: "/b-{region}"', "to: the agent would need to write to /"],
  ['to: "/b/${region}"', "to: ${region} is not a placeholder here: write {region}"],
  ['to: "/b/{region}/{node}"', "to: {node} has no value for a backup agent"],
  ['to: "/b/{region}\\nUser=root"', "to: contains a control character"],
  ['to: "/var/lib/meridian/eu-1/{region}"', "to: would be lost with the data directory"],
  [`${to}, key: backup.key`, "key: the agent runs as a service: write an absolute path"],
  [`${to}, key: "/keys/{region}/k"`, "key: the keys of all clusters share a directory"],
  [`${to}, keep: 7`, "keep: expected a duration with its unit"],
  [`${to}, keep: "7000"`, "keep: expected a duration with its unit"],
  [`${to}, keep: 1 week`, "keep: expected a duration with its unit"],
  [`${to}, reportEvery: 2d`, "reportEvery: expected a duration with its unit, from 1s to 1d"],
  [`${to}, awsConfig: /etc/aws/config`, "awsConfig: applies only to S3"],
])("{ %s } is refused at its line", (backup, message) => {
  expect(() => fleetWith(backup)).toThrow(/^fleet\.yaml:4:/);
  expect(() => fleetWith(backup)).toThrow(`backup.${message}`);
});

const tier = `global:
  primary: { region: eu, voters: 1 }
  secondary: { region: us, voters: 1 }
  witnesses: [apac]
`;

test("a backup is checked against the nodes", () => {
  const tls = `${to}, tls: { certificate: /tls/tls.crt, key: /tls/tls.key }`;
  expect(() => fleetWith(tls, "certificates: off")).toThrow("the nodes have no certificates");
  const group = `${tier}groups: { backup: { primary: { region: eu, voters: 1 } } }`;
  expect(() => fleetWith(to, group)).toThrow("a set has the name of the agent eu-backup");
});

test("nodes that encrypt need a key for their backups, or `key: off`", async () => {
  const encryption = "certificates: /tls\nencryption: { keys: /keys/k }";
  const check = (backup: string) =>
    checkFleet("fleet.yaml", `${head}backup: { ${backup} }\n${encryption}`);
  await expect(check(to)).rejects.toThrow(/fleet.yaml:4.*`key: off`/);
  await check(`${to}, key: /keys/b`);
  await check(`${to}, key: off`);
  // The nodes of such a file still start.
  expect(fleetWith(to, encryption).nodes).toHaveLength(1);
  const unit = fileOf("systemd", "meridian-backup-eu.service", `${to}, key: off`, encryption);
  expect(unit).toContain("--unencrypted");
  expect(unit).not.toContain("--key");
});

test.each([
  ['to: "/usr/b/{region}"', "backup.to: a mount at /usr/b would hide"],
  ['to: "/srv/b/{region}", key: /srv/k', "backup.to: /srv is mounted read-only for k"],
  [`${to}, key: /etc/backup.key`, "backup.key: a mount at /etc would hide"],
])("containers refuse { %s }", (backup, message) => {
  for (const kind of ["compose", "kubernetes", "helm"] as const) {
    expect(() => fileOf(kind, "", backup)).toThrow(message);
  }
});

test("each region with voters has an agent, with its own addresses and files", () => {
  const more = `${tier}addressFrom: { "{region}": "{node}.internal:7400" }`;
  const agents = backupAgentsOf(fleetWith(`${to}, key: "/keys/{region}.key"`, more));
  expect(agents.map(({ name }) => name)).toEqual(["eu-backup", "us-backup"]);
  const [eu, us] = agents;
  expect(us?.endpoints).toEqual([
    "us-global-1.internal:7400",
    "eu-global-1.eu-global:7400",
    "eu-1.eu:7400",
  ]);
  expect(eu?.files.map(({ path }) => path)).toEqual([
    ...["ca.pem", "eu-backup.pem", "eu-backup.key"].map((it) => `/etc/meridian/certificates/${it}`),
    "/keys/global.key",
    "/keys/eu.key",
  ]);
});

test("a fleet without a backup has no trace of an agent", () => {
  const fleet = parseFleet("fleet.yaml", head);
  const files = renderings.flatMap((kind) => rendered(fleet, kind, "meridian:1"));
  expect(JSON.stringify(files)).not.toMatch(/-backup|backup:|--follow/);
});

test("the unit may write only the backups", () => {
  const unit = fileOf("systemd", "meridian-backup-eu.service", 'to: "/home/100%/b-{region}"');
  expect(unit.match(/^(?:ReadWrite|Protect[HS]|State).*/gm)).toEqual([
    "ProtectSystem=strict",
    "ProtectHome=yes",
    'ReadWritePaths="-/home/100%%"',
    "ProtectHome=read-only",
  ]);
});

test("Compose binds the host's directory, and mounts the agent's files", () => {
  const backup = `${to}, key: /etc/meridian/backup.key`;
  const { services } = yaml().parse(fileOf("compose", "compose.yaml", backup)) as {
    services: Record<string, object>;
  };
  expect(services["eu-backup"]).toMatchObject({
    read_only: true,
    environment: { MERIDIAN_CONTEXTS: "/run/meridian-fleet/contexts.json" },
    volumes: [
      "./eu-backup.json:/run/meridian-fleet/contexts.json:ro",
      "./files:/etc/meridian:ro",
      "./certificates:/etc/meridian/certificates:ro",
      { type: "bind", source: "/mnt/backups", target: "/mnt/backups" },
    ],
  });
  expect(fileOf("compose", "eu-backup.json", backup)).toContain("certificates/eu-backup.pem");
  expect(fileOf("compose", "files/certificates/.keep", backup)).not.toBe("");
});

test("a manifest names what the agent needs, and gives it no key of a node", () => {
  const text = fileOf("kubernetes", "eu.yaml", `${to}, key: /etc/meridian/backup/backup.key`);
  expect(text.match(/(?<=^# Requires the ).*/gm)).toEqual([
    "Secret meridian-backup with backup.key",
    "Secret meridian-certificates with eu-1.pem eu-1.key ca.pem eu-backup.pem eu-backup.key",
    "PersistentVolumeClaim meridian-backups for /mnt/backups",
  ]);
  expect(text.match(/(?<=- key: ).*/g)).toEqual(["ca.pem", "eu-backup.pem", "eu-backup.key"]);
});

test("no format substitutes anything in a location", () => {
  const backup = `to: 's3://b/{region}/a$(B) %i "c" #d'`;
  expect(fileOf("systemd", "meridian-backup-eu.service", backup)).toContain(
    String.raw` --to "s3://b/{region}/a$$(B) %%i \"c\" #d"`,
  );
  const escaped = 's3://b/{region}/a$$(B) %i "c" #d';
  for (const [kind, name] of [
    ["compose", "compose.yaml"],
    ["kubernetes", "eu.yaml"],
  ] as const) {
    const documents = yaml().parseAllDocuments(fileOf(kind, name, backup));
    expect(JSON.stringify(documents)).toContain(`"--to",${JSON.stringify(escaped)}`);
  }
});
