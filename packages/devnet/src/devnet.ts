import { randomBytes } from "node:crypto";
import { existsSync, writeFileSync } from "node:fs";

import { roundTripTimesOf } from "@meridian/fleet/wan";
import { InputError } from "@meridian/input";
import { readCertificates, type TlsFiles } from "@meridian/security";
import { type AdminHandlers, serve } from "@meridian/transport";
import { shell } from "@meridian/zones";

import { controlOf } from "./control.ts";
import { PlatformDirectory } from "./directory.ts";
import { hostsOf } from "./hosts/hosts.ts";
import { pictureOf, type Picture, type Profile } from "./picture.ts";
import {
  controlName,
  platformCertificates,
  type PlatformCertificates,
} from "./platform-certificates.ts";
import { Platform, type PlatformOptions } from "./platform.ts";
import { type Scenario, scenarioOf } from "./scenario.ts";
import { witnessesIn } from "./witnesses.ts";

/** The local platform to run. The fields are the options of `meridian dev`. */
export interface DevnetOptions {
  /** Data directory. */
  readonly data: string;
  /** `real`, `none`, or the path of a file with round-trip times. */
  readonly wan: string;
  readonly secure?: true;
  readonly basePort: number;
  readonly profile: Profile;
  /** Number of voters in a small platform. */
  readonly nodes?: number;
  readonly scenario?: string;
  /** Address of an OTLP receiver for the traces of all operations. */
  readonly traces?: string;
}

/** The services that a local platform needs from the program that runs it. */
export interface DevnetHost extends Pick<
  PlatformOptions,
  "openChannel" | "openDashboard" | "onEvent" | "onProgress"
> {
  /** Path of the script whose `server` command runs nodes. */
  readonly program: string;
  /** Handles discovery requests on the base port. */
  readonly discovery: AdminHandlers;
}

/** A local platform that has not started yet. */
export interface Devnet {
  readonly platform: Platform;
  /** The faults to inject once the platform is ready. */
  readonly scenario: Scenario | undefined;
  /** The certificate that clients present; undefined for plain text. */
  readonly operator: TlsFiles | undefined;
}

/**
 * Plans a local platform, and issues its certificates if it is secure.
 * @throws {InputError} if the options contradict each other or the existing data.
 */
export async function createDevnet(
  options: DevnetOptions,
  { program, discovery, ...callbacks }: DevnetHost,
): Promise<Devnet> {
  const { data, basePort, profile, nodes } = options;
  if (nodes !== undefined && profile !== "small") {
    throw new InputError("--nodes requires --profile small; the other profiles have a fixed size");
  }
  if (profile === "backends" && options.secure === true) {
    throw new InputError(
      "--secure cannot be used with --profile backends, whose servers run without TLS",
    );
  }
  const picture = pictureOf(profile, {
    smallVoters: profile === "small" ? votersIn(data, nodes) : undefined,
    witnesses: witnessesIn(data),
  });
  // A single region needs no WAN emulation.
  const wanMode = profile === "small" ? "none" : options.wan;
  const times = roundTripTimesOf(wanMode, picture.regions);
  const scenario = options.scenario === undefined ? undefined : scenarioOf(options.scenario);
  if (scenario !== undefined && profile !== "compact" && profile !== "full") {
    throw new InputError("--scenario requires seven regions: use --profile compact or full");
  }
  if (basePort + 400 > 65_535)
    throw new InputError("--base-port is too high: there are not enough ports above it");
  const certificates = options.secure === true ? await certificatesFor(data, picture) : undefined;
  const platform = new Platform({
    ...callbacks,
    data,
    profile,
    picture,
    basePort,
    wanMode,
    times,
    host: await hostsOf(profile, program),
    certificates,
    traces: options.traces,
    serveControl: (listen, it) => {
      const tls = certificates && readCertificates(certificates.filesOf(controlName));
      return serve({ listen, platform: controlOf(it), admin: discovery, tls });
    },
  });
  return { platform, scenario, operator: certificates?.operator };
}

async function certificatesFor(path: string, picture: Picture): Promise<PlatformCertificates> {
  const { certificates, tokens, issuingKey } = new PlatformDirectory(path);
  const made = await platformCertificates(certificates, picture.nodes);
  if (!existsSync(tokens)) writeFileSync(tokens, '{ "tokens": [] }\n', { mode: 0o600 });
  if (!existsSync(issuingKey)) {
    writeFileSync(issuingKey, `${randomBytes(32).toString("hex")}\n`, { mode: 0o600 });
  }
  return made;
}

/**
 * Returns a small platform's voter count: that of its existing data, or else the requested count.
 * @throws {InputError} if the two differ.
 */
function votersIn(path: string, asked: number | undefined): number | undefined {
  const directory = new PlatformDirectory(path);
  const largest = pictureOf("small").nodes;
  const found = largest.filter(({ name }) => existsSync(directory.data(name))).length;
  if (found === 0 || asked === undefined || asked === found) return found === 0 ? asked : found;
  throw new InputError(
    `${directory.path} has the data of ` +
      `${found === 1 ? "1 voter" : `${found} voters`}: ` +
      shell`pass --nodes ${found}, ` +
      "or choose another directory with --data",
  );
}
