import { availableParallelism, loadavg, release, totalmem } from "node:os";

import { withListedText } from "@meridian/admin";
import { type EventJournal, expose } from "@meridian/metrics";
import type { Services } from "@meridian/transport";
import { type ISetLogLevelResponse, MeridianError } from "@meridian/wire";
import { logLevels } from "@meridian/wire/log-levels";

import type { NodeConfig } from "../config/node-config.ts";
import { familiesOf, type MeasuredNode } from "../listeners/metrics.ts";
import type { DebugLog } from "./debug-log.ts";
import type { Log } from "./log.ts";

/** The parts of a node that its methods for debugging use. */
export interface DebugSources {
  readonly log: Log;
  readonly debugLog: Pick<DebugLog, "followLevel">;
  readonly journal: Pick<EventJournal, "add">;
  /** Has the services that are being built, so it exists only afterwards. */
  readonly measured: () => MeasuredNode;
}

const memberLists = ["cluster", "global", "edges", "groups.*", "regions.*"];
const memberKeys = ["node", "region", "role", "group", "address", "addressFrom.*"];

/** The keys whose text is reported. A URL can hold a password, and `superDigest` is its hash. */
const shownKeys = `
  node region role group memberOf platformName listen listenFallback advertise data reads dataLoss
  ${memberLists.flatMap((list) => memberKeys.map((key) => `${list}.${key}`)).join(" ")}
  zones.prefix zones.consistency zones.home zones.conflict zones.priority zones.degraded
  zones.replicate zones.residency zones.outside zones.acks zones.acksShort zones.strictReads
  zones.edge doors.ports doors.host doors.advertise doors.certificates doors.*.listen doors.*.root
  doors.*.advertise stores.*.protocol stores.*.home stores.*.root stores.*.strictReads
  backend.root backend.acks tls tls.plain tls.revocations metrics.listen metrics.certificates
  log.level`;

/** Adds `Diagnostics` and `SetLogLevel` to a node's services, and the level to its status. */
export function withDebugging(
  services: Services,
  config: NodeConfig,
  sources: DebugSources,
): Services {
  const { admin } = services;
  if (admin === undefined) return services;
  const status: typeof admin.status = async (caller) => {
    return { ...(await admin.status(caller)), logLevel: sources.log.level };
  };
  const debug: typeof admin.debug = {
    diagnostics: async () => ({
      runtime: JSON.stringify(runtime()),
      configuration: JSON.stringify(withListedText(config, shownKeys)),
      metrics: (await expose(await familiesOf(config, sources.measured()), "prometheus")).text,
    }),
    setLogLevel: ({ level }) => setLevel(level || config.log.level, config.node, sources),
  };
  return { ...services, admin: { ...admin, status, debug } };
}

function setLevel(level: string, node: string, sources: DebugSources): ISetLogLevelResponse {
  const { log, debugLog, journal } = sources;
  const levels: readonly string[] = logLevels;
  if (!levels.includes(level))
    throw new MeridianError("BAD_ARGUMENTS", `the level must be one of ${levels.join(", ")}`);
  const previous = log.level;
  if (level === previous) return { level, previous };
  // The line is written under the more verbose level, so that the log explains its own gaps.
  if (levels.indexOf(level) < levels.indexOf(previous)) log.level = level;
  log.info({ from: previous, to: level }, "an operator changed the log level");
  log.level = level;
  debugLog.followLevel();
  const text = `an operator set the log level of ${node} to ${level}`;
  journal.add({ key: `operator/log-level/${node}/${level}`, kind: "operator", text });
  return { level, previous };
}

/** The environment and the command line are left out, because they can hold credentials. */
function runtime(): object {
  const { node, v8, uv, openssl } = process.versions;
  return {
    versions: { node, v8, uv, openssl },
    system: { platform: process.platform, release: release(), architecture: process.arch },
    processors: availableParallelism(),
    loadAverages: loadavg(),
    machineMemoryBytes: totalmem(),
    memory: process.memoryUsage(),
    time: new Date().toISOString(),
  };
}
