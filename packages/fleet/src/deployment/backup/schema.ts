import { dirname } from "node:path/posix";

import { faultOfPath, limitText, millisecondsOf } from "@meridian/input";
import * as z from "zod";

/** The `backup` section of a fleet file, which holds for the agents of all regions. */
export interface BackupPlan {
  /** An absolute directory or `s3://BUCKET/FOLDER`, with `{region}` for each cluster's name. */
  readonly to: string;
  /** The encryption key's file, or "off". In its name, `{region}` stands for each cluster. */
  readonly key?: string | undefined;
  /** The retention, such as `7d`. If undefined, the agents delete nothing. */
  readonly keep?: string | undefined;
  /** How often an agent tells the platform how far its backup reaches, such as `1m`. */
  readonly reportEvery?: string | undefined;
  /** A file in the format of `~/.aws/config`. `{region}` stands for the agent's region. */
  readonly awsConfig?: string | undefined;
  /** The agent's own files, in the place of those that `certs issue --fleet` writes. */
  readonly tls?: { readonly certificate: string; readonly key: string } | undefined;
}

/** Returns the deepest directory that holds every cluster's location, or undefined for S3. */
export function directoryOf(to: string): string | undefined {
  return to.startsWith("/") ? dirname(to.replace(/\{region\}.*$/, "x")) : undefined;
}

const dayMs = 86_400_000;

/** A text without any fault that `faultOf` finds. Units and comments cannot hold a line break. */
function checked(title: string, faultOf: (text: string) => string | undefined) {
  return z
    .string()
    .superRefine((text, context) => {
      const [mark] = /\{(?:node|set)\}/.exec(text) ?? [];
      let message = faultOfPath(text) ?? faultOf(text);
      if (mark !== undefined) message = `${mark} has no value for a backup agent: use {region}`;
      if (/[\p{Cc}\u2028\u2029]/u.test(text)) message = "contains a control character: delete it";
      if (message === undefined) return;
      context.addIssue({ code: "custom", message, params: { rule: true } });
    })
    .meta({ title });
}

function faultOfFile(path: string): string | undefined {
  if (!path.startsWith("/")) return "the agent runs as a service: write an absolute path";
  return path.endsWith("/") ? "names a directory: add the name of the file" : undefined;
}

function faultOfKey(path: string): string | undefined {
  if (path === "off") return undefined;
  if (!dirname(path).includes("{region}")) return faultOfFile(path);
  return "the keys of all clusters share a directory: move {region} into the name of the file";
}

function faultOfLocation(to: string): string | undefined {
  if (!/^(?:\/|s3:\/\/[^/])/.test(to)) {
    return `expected an absolute directory or s3://BUCKET/FOLDER, found "${to}"`;
  }
  // A misspelt {region} has a message of its own, which comes before the schema's.
  if (!to.includes("{region}")) {
    return `each cluster needs a location of its own: write "${to.replace(/\/*$/, "/{region}")}"`;
  }
  if (directoryOf(to) !== "/") return undefined;
  return `the agent would need to write to /: use a directory such as "/mnt/backups/{region}"`;
}

/** A duration. It needs a unit, because `keep: 7` must not mean seven milliseconds. */
function duration(leastMs: number, mostMs: number, example: string) {
  const range = `from ${limitText(leastMs)} to ${limitText(mostMs)}`;
  const form = `a duration with its unit, ${range}, such as ${example}`;
  const isValid = (text: string): boolean => {
    const ms = millisecondsOf(text) ?? 0;
    return /^\d[\w. ]*[a-z]$/.test(text) && ms >= leastMs && ms <= mostMs;
  };
  return z.string(form).refine(isValid, form).meta({ title: "duration" });
}

const file = checked("file path", faultOfFile);

/** Schema of the `backup` section. */
export const backupSchema: z.ZodType<BackupPlan> = z
  .strictObject({
    to: checked("location", faultOfLocation).describe(
      "An absolute directory or `s3://BUCKET/FOLDER`, with `{region}` for each cluster's name.",
    ),
    key: checked("file path, or off", faultOfKey)
      .optional()
      .describe(
        "Encryption key from `meridian backup key`, or `off` for plain text. It is required if " +
          "the nodes encrypt their data.",
      ),
    keep: duration(1_000, 36_500 * dayMs, "7d")
      .optional()
      .describe("How far back a restore must reach, such as `7d`. Without it, nothing is deleted."),
    reportEvery: duration(1_000, dayMs, "1m")
      .optional()
      .describe("How often an agent reports its progress to the platform. The default is `1m`."),
    awsConfig: file
      .optional()
      .describe("File in the format of `~/.aws/config`, with credentials and endpoint for S3."),
    tls: z
      .strictObject({
        certificate: file.describe("Certificate of an admin of the agent's region."),
        key: file.describe("Its private key."),
      })
      .optional()
      .describe("Replaces `REGION-backup.pem` and `REGION-backup.key` in `certificates`."),
  })
  .superRefine(({ to, awsConfig }, context) => {
    if (awsConfig === undefined || !to.startsWith("/")) return;
    const message = "applies only to S3, and `to` is a directory: remove this key";
    context.addIssue({ code: "custom", path: ["awsConfig"], message, params: { rule: true } });
  });
