import { existsSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { channelOpener, chooseCertificates } from "../connection/certificates.ts";
import { openDashboard } from "../dashboard/dashboard.ts";
import { usageError } from "../failure/command-error.ts";
import { failureOf } from "../failure/report.ts";
import { roundTripTimesOf } from "../wan/table.ts";
import { controlOf, frontOf } from "./control.ts";
import { PlatformDirectory } from "./directory.ts";
import { hostsOf } from "./hosts.ts";
import { pictureOf, type Picture, type Profile } from "./picture.ts";
import { Platform } from "./platform.ts";
import {
  controlName,
  platformCertificates,
  type PlatformCertificates,
} from "./platform-certificates.ts";
import { witnessesIn } from "./witnesses.ts";
import { jsonPresenter, linePresenter, ScreenPresenter, type Presenter } from "./presenter.ts";
import { runScenario, scenarioOf } from "./scenario.ts";

/** Options of `meridian dev`. */
export interface DevOptions {
  readonly data: string;
  readonly wan: string;
  readonly headless?: true;
  readonly secure?: true;
  readonly basePort: number;
  readonly profile: Profile;
  /** Voters of a small platform. */
  readonly nodes?: number;
  readonly scenario?: string;
  /** Address of an OTLP receiver that gets the traces of all operations. */
  readonly traces?: string;
}

/** The program that the processes of the platform run. */
const program = fileURLToPath(new URL("../../bin/meridian.js", import.meta.url));

/** `meridian dev`: runs a local platform until it is stopped. Resolves after it has shut down. */
export async function dev(options: DevOptions): Promise<void> {
  const { data, basePort, profile, nodes } = options;
  if (nodes !== undefined && profile !== "small") {
    throw usageError("--nodes belongs to --profile small; the others have 38 nodes");
  }
  const picture = pictureOf(profile, {
    smallVoters: profile === "small" ? votersIn(data, nodes) : undefined,
    witnesses: witnessesIn(data),
  });
  // A single region needs no WAN emulation.
  const wanMode = profile === "small" ? "none" : options.wan;
  const times = roundTripTimesOf(wanMode, picture.regions);
  const scenario = options.scenario === undefined ? undefined : scenarioOf(options.scenario);
  if (scenario !== undefined && profile === "small") {
    throw usageError("--scenario needs several regions: --profile compact or full");
  }
  if (basePort + 400 > 65_535)
    throw usageError("--base-port leaves no room for the ports above it");
  const presenter = presenterFor(options);
  const [openChannel, { serve }, { readCertificates }] = await Promise.all([
    channelOpener(),
    import("@meridian/transport"),
    import("@meridian/security"),
  ]);
  const certificates = options.secure === true ? await certificatesFor(data, picture) : undefined;
  chooseCertificates(certificates?.operator);
  const host = await hostsOf(profile, program);
  const platform = new Platform({
    data,
    profile,
    picture,
    basePort,
    wanMode,
    times,
    host,
    certificates,
    traces: options.traces,
    openChannel,
    openDashboard: (listen) => {
      const { topology } = new PlatformDirectory(data);
      return openDashboard({ topology }, listen);
    },
    serveControl: (listen, it) => {
      const files = certificates?.filesOf(controlName);
      const tls = files === undefined ? undefined : readCertificates(files);
      const admin = frontOf(new PlatformDirectory(data).topology);
      return serve({ listen, platform: controlOf(it), admin, tls });
    },
    onEvent: (event) => presenter.show(event),
    onProgress: (answering, total) => presenter.progress(answering, total),
  });
  const stopped = new Promise<void>((resolve, reject) => {
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
      process.on(signal, () => void platform.stop(signal).then(resolve, reject));
    }
  });
  try {
    if (await platform.start()) presenter.follow(platform);
    if (scenario !== undefined) await Promise.race([runScenario(scenario, platform), stopped]);
    await stopped;
  } catch (error) {
    const { code, message } = failureOf(error);
    presenter.show({ event: "failed", code, message });
    throw error;
  } finally {
    presenter.close();
    await platform.stop("failure");
  }
}

async function certificatesFor(path: string, picture: Picture): Promise<PlatformCertificates> {
  const { certificates, tokens } = new PlatformDirectory(path);
  const made = await platformCertificates(certificates, picture.nodes);
  if (!existsSync(tokens)) writeFileSync(tokens, '{ "tokens": [] }\n', { mode: 0o600 });
  return made;
}

/**
 * Voter count of a small platform: the number with existing data, or else the requested number.
 * @throws {CommandError} usage, when the two differ.
 */
function votersIn(path: string, asked: number | undefined): number | undefined {
  const directory = new PlatformDirectory(path);
  const largest = pictureOf("small").nodes;
  const found = largest.filter(({ name }) => existsSync(directory.data(name))).length;
  if (found === 0 || asked === undefined || asked === found) return found === 0 ? asked : found;
  throw usageError(
    `${directory.path} has the data of ${found === 1 ? "1 voter" : `${found} voters`}: ` +
      `say --nodes ${found}, or choose another directory with --data`,
  );
}

function presenterFor({ headless }: DevOptions): Presenter {
  if (headless === true) return jsonPresenter();
  return process.stdout.isTTY ? new ScreenPresenter() : linePresenter();
}
