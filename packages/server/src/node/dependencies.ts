import type { OwnBackend } from "@meridian/backends";
import type { AuditTrail, EventJournal, NodeTraces } from "@meridian/metrics";
import type { TokenBook } from "@meridian/security";
import { systemClock } from "@meridian/serving";
import type { OnRefusal, RenewedTls } from "@meridian/transport";

import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";
import { certificatesOf, revokedOf } from "../listeners/certificates.ts";
import type { RevokedCertificates } from "../listeners/revoked-certificates.ts";
import { tokensOf } from "../listeners/tokens.ts";
import { alarmingLog } from "../observability/alarms.ts";
import { openAudit, turnedAway } from "../observability/audit.ts";
import { openJournal } from "../observability/events.ts";
import { GrowthWatch } from "../observability/growth.ts";
import type { Log } from "../observability/log.ts";
import { openTraces } from "../observability/traces.ts";
import { backendsOf } from "./backends.ts";

/** The resources that a node opens once and keeps across all incarnations of its cluster. */
export interface Dependencies {
  readonly log: Log;
  /** The node's TLS certificates, or undefined for plaintext. */
  readonly tls: RenewedTls | undefined;
  /** The deny list that `tls` enforces; undefined if the node does not check revocations. */
  readonly revoked: RevokedCertificates | undefined;
  /** Verifies callers' tokens; undefined if tokens are not configured. */
  readonly tokens: TokenBook | undefined;
  readonly journal: EventJournal;
  readonly audit: AuditTrail;
  /** Logs and audits a connection that a listener refuses. */
  readonly onRefusal: OnRefusal;
  /** The trace recorder, or undefined if tracing is off. */
  readonly traces: NodeTraces | undefined;
  /** The growth recorder, or undefined for an edge, which has no data directory. */
  readonly growth: GrowthWatch | undefined;
  /** External systems that hold parts of the region's tree. */
  readonly backends: readonly OwnBackend[];
}

/**
 * Opens the dependencies of a node.
 * @throws {InputError} if certificates, tokens or keys are unusable.
 */
export async function openDependencies(
  config: NodeConfig,
  baseLog: Log,
  disposers: AsyncDisposableStack,
): Promise<Dependencies> {
  const journal = openJournal(config, baseLog);
  disposers.defer(() => journal.settled());
  const log = alarmingLog(baseLog, journal);

  const revoked = revokedOf(config, log);
  const tls = await certificatesOf(config, log, revoked);
  disposers.defer(() => tls?.close());
  const tokens = await tokensOf(config, log, systemClock);
  disposers.defer(() => tokens?.close());

  const audit = openAudit(config, log);
  disposers.defer(() => audit.close());
  const traces = openTraces(config, clusterOf(config), log);
  disposers.defer(() => traces?.close());
  const growth = GrowthWatch.open(config, log);
  disposers.defer(() => growth?.history.settled());

  const onRefusal = turnedAway(audit, config, log);
  const backends = await backendsOf(config);
  return { log, tls, revoked, tokens, journal, audit, onRefusal, traces, growth, backends };
}
