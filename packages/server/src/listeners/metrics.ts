import { faultKinds, ownHealth, ownMirrors } from "@meridian/admin";
import type { StoreUses } from "@meridian/control";
import { parseAddress } from "@meridian/input";
import {
  type EventJournal,
  type Family,
  nodeFamilies,
  type Observed,
  serveMetrics,
  type ProcessFacts,
} from "@meridian/metrics";
import type { GroupMember } from "@meridian/replica";
import type { OperationMeter, Pipeline } from "@meridian/serving";
import {
  chargeOutput,
  connectionAccount,
  createSocketServer,
  guardPort,
  httpPortRules,
  type OnRefusal,
  ownerOfSocket,
  type RenewedTls,
  type Services,
} from "@meridian/transport";
import { type IStatusResponse, StatusResponse } from "@meridian/wire";

import type { NodeConfig } from "../config/node-config.ts";
import { hasSecureMetrics } from "../config/safety/exposure.ts";
import type { GrowthWatch } from "../observability/growth.ts";
import { droppedLogLines } from "../observability/log.ts";
import { certificateEndMs, type StoreReporter } from "../observability/store-reporter.ts";
import { isOpen, needsIdentity } from "./certificates.ts";
import type { Doors } from "./doors.ts";

/** The sources of a node's metrics. */
export interface MeasuredNode {
  readonly services: Services;
  readonly meter: OperationMeter;
  readonly pipeline: Pipeline;
  readonly uses: StoreUses;
  /** Undefined for a node without data. */
  readonly reporter: StoreReporter | undefined;
  /** Undefined for an edge. */
  readonly member: GroupMember | undefined;
  readonly tls: RenewedTls | undefined;
  readonly doors: Pick<Doors, "stores">;
  readonly onRefusal: OnRefusal;
  /** Whether the tier and the doors serve clients. */
  readonly isServing: () => boolean;
  readonly journal: Pick<EventJournal, "counts">;
  /** Reports free disk space; undefined for a node without a data directory. */
  readonly growth: Pick<GrowthWatch, "diskFreeBytes"> | undefined;
}

/** Serves a node's metrics and health endpoints, if configured. */
export async function openMetrics(
  config: NodeConfig,
  node: MeasuredNode,
): Promise<{ close(): Promise<void> }> {
  const { metrics } = config;
  if (metrics === undefined) return { close: () => Promise.resolve() };
  const syncs = node.member?.replica.diskPace.timings;
  if (syncs !== undefined) syncs.isRead = true;
  const { host = "127.0.0.1", port = 0 } = parseAddress(metrics.listen) ?? {};
  return serveMetrics(
    { host: host.replace(/^\[|\]$/g, ""), port },
    {
      readiness: () => readinessOf(node),
      ...(hasSecureMetrics(config) && securityOf(config, node)),
      guard: (server) => guardPort(server, httpPortRules, node.pipeline.admission),
      charge: chargeOutput,
      families: () => familiesOf(config, node),
    },
  );
}

/** Judges whether a node is ready, and lists the problems that it knows of. */
export async function readinessOf(
  node: MeasuredNode,
): Promise<{ readonly isReady: boolean; readonly problems: readonly string[] }> {
  const { isReady, findings } = ownHealth(await statusOf(node));
  return { isReady: isReady && node.isServing(), problems: findings.map(({ text }) => text) };
}

/** Collects a node's metrics. */
export async function familiesOf(
  config: NodeConfig,
  node: MeasuredNode,
): Promise<readonly Family[]> {
  const syncs = node.member?.replica.diskPace.timings;
  const status = await statusOf(node);
  const usage = await node.services.admin?.usage?.(ownCaller());
  const facts = {
    ...factsOf(config, node),
    health: healthOf(status, node),
    hasSecondSite:
      config.memberOf !== undefined &&
      config.cluster.some(({ region }) => region !== config.region),
    syncs,
    links: usage?.links,
    admission: node.pipeline.admission.counts(),
    stores: { uses: node.uses.all(), busyMs: node.uses.busyMs() },
    storeHealths: node.reporter?.measured(),
    storeTableVersion: node.reporter?.tableVersion,
  };
  return nodeFamilies(status, node.meter, facts);
}

function ownCaller() {
  return { address: "", signal: new AbortController().signal, deadlineMs: undefined };
}

/** Returns the node's status as a caller receives it, with every field set. */
async function statusOf({ services }: MeasuredNode): Promise<IStatusResponse> {
  const status = await services.admin?.status(ownCaller());
  return StatusResponse.decode(StatusResponse.encode(status ?? {}));
}

function healthOf(status: IStatusResponse, node: MeasuredNode): ProcessFacts["health"] {
  const { isReady, findings } = ownHealth(status);
  const faults = findings.flatMap(({ kind, isNotice }) => (isNotice ? [] : [kind]));
  const mirrors = ownMirrors(status, status.node);
  return {
    isReady: isReady && node.isServing(),
    problems: new Map(faultKinds.map((kind) => [kind, faults.includes(kind)])),
    staleMirrors: new Map(mirrors.map(({ origin, verdict }) => [origin, verdict === "bad"])),
  };
}

/** Makes the port speak TLS. The kubelet has no certificate, so it may probe in plain text. */
function securityOf(
  config: NodeConfig,
  { tls, onRefusal, pipeline: { admission } }: MeasuredNode,
): Pick<Observed, "acceptor" | "admits"> {
  const takesPlain = config.metrics?.certificates !== "required";
  const port = { tls, onRefusal, admission, takesHttp2: false, rules: httpPortRules };
  const callers = { takesPlain, needsIdentity: needsIdentity(config) };
  return {
    acceptor: (onSocket) => createSocketServer({ ...port, ...callers, onSocket }),
    admits: (socket, isProbe) => {
      if (ownerOfSocket(socket) !== undefined) return true;
      if (takesPlain && !isProbe) tls?.onPlain?.(socket.remoteAddress ?? "");
      return tls?.onPlain !== undefined;
    },
  };
}

function factsOf(config: NodeConfig, { tls, doors, journal, growth }: MeasuredNode): ProcessFacts {
  const { user, system } = process.cpuUsage();
  const endOf = (own: RenewedTls): number => certificateEndMs(own) / 1000;
  return {
    cpuSeconds: (user + system) / 1e6,
    diskFreeBytes: growth?.diskFreeBytes,
    certificateEndSeconds: tls && endOf(tls),
    storeCertificateEnds: doors.stores?.certificates.map(([store, own]) => [store, endOf(own)]),
    events: journal.counts,
    isOpen: isOpen(config),
    connections: connectionAccount.look(),
    droppedLogLines: droppedLogLines(),
  };
}
