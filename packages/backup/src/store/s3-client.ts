import { readFile } from "node:fs/promises";
import { Agent as HttpAgent } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import { homedir } from "node:os";
import { S3Client } from "@aws-sdk/client-s3";
import { loadConfig } from "@smithy/core/config";
import { OperatorError } from "@meridian/input";

/** Longest timeout of a socket. The SDK adds to it, and timers overflow at 24.8 days. */
const socketMsMax = 24 * 86_400_000;
/** An idle connection is closed after this time, so a client that is replaced leaves none open. */
const idleMsMax = 30_000;
/** Without this, the SDK reads each file of profiles once for the whole process. */
const afresh = { ignoreCache: true };

/**
 * Makes a client with the AWS CLI's settings as they are now. It does not retry. The SDK itself
 * knows neither `ca_bundle` nor the variables that name a proxy.
 * @throws {OperatorError} if the CA bundle cannot be read.
 */
export async function newClient(silenceMs: number): Promise<S3Client> {
  const { AWS_REGION: region, AWS_DEFAULT_REGION: usual } = process.env;
  // The SDK's warning about future Node versions is relevant to maintainers, not to users.
  process.env["AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED"] ??= "true";
  process.env["HOME"] ||= homeOrRoot();
  const timeoutMs = Math.min(silenceMs, socketMsMax);
  const pool = { keepAlive: true, timeout: Math.min(silenceMs, idleMsMax), proxyEnv: proxies() };
  const ca = await caBundle();
  let found: Promise<string> | undefined;
  let isPathStyle: Promise<boolean> | undefined;
  const client: S3Client = new S3Client({
    ...afresh,
    region: region || usual || (() => (found ??= regionOfProfile())),
    // The SDK accepts a provider here, but only its endpoint parameters are typed that way.
    forcePathStyle: (() => (isPathStyle ??= needsPathStyle(client))) as unknown as boolean,
    followRegionRedirects: true,
    maxAttempts: 1,
    requestChecksumCalculation: "WHEN_REQUIRED",
    // With agents that are not its own, the SDK would announce a body, and not wait for the answer.
    expectContinueHeader: false,
    requestHandler: {
      connectionTimeout: timeoutMs,
      socketTimeout: timeoutMs,
      httpAgent: new HttpAgent(pool),
      httpsAgent: new HttpsAgent({ ...pool, ca }),
    },
  });
  return client;
}

/** The certificates that replace the usual authorities, if the settings name a file. */
async function caBundle(): Promise<Buffer | undefined> {
  const file = await loadConfig(
    {
      environmentVariableSelector: (env) => env["AWS_CA_BUNDLE"] || undefined,
      configFileSelector: (profile) => profile["ca_bundle"],
      default: "",
    },
    afresh,
  )();
  if (file === "") return undefined;
  return await readFile(file).catch((cause: Error) => {
    const message = `cannot read the file of AWS_CA_BUNDLE or ca_bundle: ${cause.message}`;
    throw new OperatorError("IO", message, { cause });
  });
}

/**
 * The variables that name a proxy, with the meaning that the AWS CLI gives them: a proxy needs no
 * scheme, and an exception covers its subdomains. For Node, only a leading dot says that.
 */
function proxies(): NodeJS.ProcessEnv {
  const valueOf = (name: string) => process.env[name.toLowerCase()] || process.env[name] || "";
  const urlOf = (name: string) => valueOf(name).replace(/^(?!\w+:\/\/|$)/, "http://");
  const exceptions = valueOf("NO_PROXY").match(/[^\s,]+/g) ?? [];
  return {
    HTTP_PROXY: urlOf("HTTP_PROXY"),
    HTTPS_PROXY: urlOf("HTTPS_PROXY"),
    NO_PROXY: exceptions.flatMap((host) => [host, `.${host}`]).join(","),
  };
}

/** The SDK fails for a user without a home, as in a container that runs with any user id. */
function homeOrRoot(): string {
  try {
    return homedir();
  } catch {
    return "/";
  }
}

/**
 * Whether the bucket goes into the path rather than the host name. Stores other than AWS rarely
 * have a host name for each bucket; the profile that names such a store can say that it does.
 */
async function needsPathStyle(client: S3Client): Promise<boolean> {
  if ((await client.config.serviceConfiguredEndpoint?.()) === undefined) return false;
  const style = await loadConfig({
    environmentVariableSelector: (env) =>
      env["AWS_ENDPOINT_URL_S3"] || env["AWS_ENDPOINT_URL"] ? "path" : undefined,
    configFileSelector: (profile) => profile["s3.addressing_style"],
    default: "path",
  })();
  return style !== "virtual";
}

function regionOfProfile(): Promise<string> {
  return new S3Client({}).config.region().catch(() => "us-east-1");
}
