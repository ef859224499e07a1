import { spawn } from "node:child_process";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

import { CreateBucketCommand, PutObjectCommand, S3Client } from "@aws-sdk/client-s3";

import { until } from "../support/condition.ts";
import { succeeds } from "../support/installed.ts";
import { claimPorts, type Scratch } from "../support/scratch.ts";

const prefix = join(homedir(), ".cache/meridian-programs/seaweedfs");
const program = existsSync(join(prefix, "bin/weed")) ? join(prefix, "bin/weed") : "weed";

/** Whether SeaweedFS is installed. */
export const hasSeaweedFs: boolean = succeeds(program, "version");
/** The command that installs SeaweedFS. */
export const seaweedFsInstallation = `micromamba create -y -p ${prefix} -c conda-forge seaweedfs`;

const credentials = { accessKeyId: "test", secretAccessKey: "test-secret" };

/** The text of an AWS configuration file with the server's key. */
export function profileFor(url: string): string {
  const { accessKeyId, secretAccessKey } = credentials;
  const keys = `aws_access_key_id = ${accessKeyId}\naws_secret_access_key = ${secretAccessKey}`;
  return `[default]\n${keys}\nregion = us-east-1\nendpoint_url = ${url}\n`;
}

/** Starts SeaweedFS with one bucket, and returns its URL and a client. `scratch` stops it. */
export async function startSeaweedFs(scratch: Scratch, bucket: string) {
  const folder = join(scratch.path, "seaweedfs");
  mkdirSync(folder);
  const key = { accessKey: credentials.accessKeyId, secretKey: credentials.secretAccessKey };
  const identities = [{ name: "test", credentials: [key], actions: ["Admin"] }];
  writeFileSync(join(folder, "s3.json"), JSON.stringify({ identities }));
  const port = await claimPorts("servers");
  const parts = ["s3", "master", "volume", "filer"];
  const flags = [
    ...parts.map((part, at) => `-${part}.port=${port + at}`),
    ...parts.map((part, at) => `-${part}.port.grpc=${port + 4 + at}`),
    ...["s3", "filer"].map((part) => `-${part}.localSocket=${join(folder, `${part}.sock`)}`),
    "-ip=127.0.0.1",
    "-ip.bind=127.0.0.1",
    "-master.telemetry=false",
    "-master.electionTimeout=1s",
    "-master.volumeSizeLimitMB=64",
    "-volume.max=50",
    "-s3.port.iceberg=0",
    "-s3.config=s3.json",
  ];
  // The path is a separate argument, so that `Scratch` can find the process.
  spawn(program, ["server", "-s3", "-dir", folder, ...flags], { cwd: folder, stdio: "ignore" })
    // No flag moves these sockets.
    .once("exit", () => {
      for (const [at, part] of parts.entries())
        rmSync(`/tmp/seaweedfs-${part}-grpc-${port + 4 + at}.sock`, { force: true });
    });
  const url = `http://127.0.0.1:${port}`;
  const place = { endpoint: url, region: "us-east-1", forcePathStyle: true };
  const client = new S3Client({ ...place, credentials, defaultsMode: "legacy", maxAttempts: 1 });
  const named = { Bucket: bucket };
  await until("SeaweedFS makes a bucket", 30_000, () =>
    client.send(new CreateBucketCommand(named)),
  );
  // A small file would stay in the filer, which is ready before the volumes are.
  const probe = new PutObjectCommand({ ...named, Key: "probe", Body: Buffer.alloc(9_000) });
  await until("SeaweedFS takes a write", 30_000, () => client.send(probe));
  return { url, client };
}
