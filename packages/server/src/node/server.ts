import { randomBytes } from "node:crypto";
import { forwardedAccess, withDetours, withRecipes, withRouting } from "@meridian/calls";
import { StoreUses } from "@meridian/control";
import { StoreAlarmWatch } from "@meridian/metrics";
import type { GroupMember, MemberData } from "@meridian/replica";
import {
  addressFor,
  inStep,
  OperationMeter,
  refuseOutdated,
  systemClock,
  withOperatorRules,
} from "@meridian/serving";
import { connectionAccount, crash, machineNames, type Services } from "@meridian/transport";
import { platformOf } from "@meridian/tree";

import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";
import { withEncryption } from "../data/data-keys.ts";
import { withKeyRetirement } from "../data/key-retirement.ts";
import { withUnpurged } from "../data/set-aside.ts";
import { openData } from "../data/member-data.ts";
import { withPlatformMethods } from "../listeners/admin-api.ts";
import { Doors, withDoors } from "../listeners/doors.ts";
import { serveAtOwnAddress } from "../listeners/own-address.ts";
import { type MeasuredNode, openMetrics, readinessOf } from "../listeners/metrics.ts";
import { RelayedDoors } from "../listeners/relayed-doors.ts";
import { compactStores } from "../listeners/auto-compaction.ts";
import { createDeclaredStores } from "../listeners/declared-stores.ts";
import { withZones } from "../listeners/zones.ts";
import { operatorAudit, withAudit } from "../observability/audit.ts";
import { DebugLog } from "../observability/debug-log.ts";
import { withDebugging } from "../observability/debugging.ts";
import { withSettingsReport } from "../observability/settings-report.ts";
import { logUnapplied } from "../observability/unapplied-log.ts";
import { watchEvents, withEvents } from "../observability/events.ts";
import { withOpenings } from "../observability/openings.ts";
import { PeerNames } from "../observability/peer-names.ts";
import {
  crowdingOf,
  limitedStoresOf,
  ProcessAlarm,
  unconfirmedOf,
} from "../observability/process-alarm.ts";
import { StoreReporter, withStoreReports } from "../observability/store-reporter.ts";
import { withUsage } from "../observability/usage.ts";
import { Channels, neighbours } from "./channels.ts";
import { deferOnce, release } from "./disposal.ts";
import { checkSoleVoter } from "./earlier-history.ts";
import { PlatformIdentity } from "./platform-identity.ts";
import { followSecurityTables } from "./security-tables.ts";
import { startEdge, startMember, type Tier, type TierContext } from "./tier.ts";

/** A node in one incarnation of its cluster: its tier and its listeners. */
export interface Server {
  /** The member's storage, or undefined for an edge. */
  readonly storage: MemberData["storage"] | undefined;
  /** The Raft term of the known leader, if there is one. */
  leaderTerm(): number | undefined;
  /** What `/readyz` answers. */
  isReady(): Promise<boolean>;
  /** Marks the node as not serving, and transfers leadership to a node that is not in `leaving`. */
  retire(leaving: readonly string[]): Promise<void>;
  /** Stops the listeners and the tier. The storage stays open. */
  stop(): Promise<void>;
}

/** Interval at which the gRPC health service polls the tier's readiness. */
const readyPollMs = 100;

/** Interval at which the alarms of the process are checked. */
const alarmsPollMs = 1_000;

/** Opens a node's storage, starts its tier and then its listeners. `opened` closes them all. */
export async function startServer(
  config: NodeConfig,
  incarnation: number,
  dependencies: Omit<TierContext, "meter" | "channels">,
  opened: AsyncDisposableStack,
): Promise<Server> {
  const { log, tls, tokens, journal, onRefusal, growth } = dependencies;
  const identity = { cluster: clusterOf(config), node: config.node, incarnation };
  const data = config.data === undefined ? undefined : await openData(config, identity, log);
  opened.defer(() => data?.storage.close());
  const disposers = opened.use(new AsyncDisposableStack());
  await dependencies.audit.begin(identity.cluster);
  const meter = new OperationMeter(() => systemClock.nowMs());
  const channels = new Channels(tls);
  const closeChannels = deferOnce(disposers, () => channels.close());
  if (data !== undefined) await checkSoleVoter(config, data.storage, channels.to);
  const context = { ...dependencies, meter, channels };
  const tier = data === undefined ? startEdge(config, context) : startMember(config, data, context);
  const stopTier = deferOnce(disposers, () => tier.stop());
  const { member, pipeline } = tier;
  const platformId = (channels.platformId = identityOf(tier));
  if (member !== undefined) new PlatformIdentity(member, config, channels.to).watch();
  const events = watchEvents(journal, member, (it) => growth?.look(it, meter));
  const stopEvents = deferOnce(disposers, () => events.stop());

  const doors = new Doors(config);
  const hasData = config.role !== "witness";
  const relayed = member && new RelayedDoors(member);
  const debugLog = new DebugLog(log, pipeline, systemClock);
  const security = { tls, onRefusal };
  const stores = observeStores(tier, hasData, { doors, tls, debugLog });
  const parts = { ...context, ...stores, doors, debugLog, relayed, events, storage: data?.storage };
  const withAlarms = watchProcess(config, tier, parts, disposers);
  const services = withAlarms(servicesOf(config, tier, parts, disposers, () => measured));
  let isRetired = false;
  const isServing = (): boolean => tier.ready && !isRetired && doors.stores?.hasOpened !== false;
  const measured: MeasuredNode = { ...parts, services, pipeline, isServing, member };
  const grpc = await serveAtOwnAddress(config, log, {
    ...services,
    ...(relayed && hasData && { relay: relayed.accept }),
    ...security,
    tokens,
    platformId,
    namedOnly: member?.namedOnly,
    neighbours,
    onFault: (error) => log.error({ error: String(error) }, "a request handler failed"),
  });
  disposers.defer(async () => {
    // Stop the tier first, so that it can end its clients' streams itself.
    await Promise.all([stopEvents(), stopTier(), closeChannels()]);
    await grpc.close();
  });

  disposers.defer(() => relayed?.close());
  disposers.defer(() => doors.close());
  const links = { security, connectionTo: channels.connectionTo, log, debugLog };
  if (member && hasData) await doors.open({ ...links, services, pipeline, member, platformId });
  disposers.adopt(await openMetrics(config, measured), (metrics) => metrics.close());

  tier.greet?.();
  disposers.defer(inStep(systemClock, readyPollMs, () => grpc.setServing(isServing())));
  const retire: Server["retire"] = async (leaving) => {
    isRetired = true;
    grpc.setServing(false);
    if (member) await retireMember(member, doors, leaving);
  };
  const isReady = async () => isServing() && (await readinessOf(measured)).isReady;
  const leaderTerm = () => (member?.leader === undefined ? undefined : member.replica.soft.term);
  return { storage: data?.storage, stop: () => release(disposers), isReady, leaderTerm, retire };
}

/** The lead moves at once, but callers are served until a last snapshot is complete. */
async function retireMember(
  member: GroupMember,
  doors: Doors,
  leaving: readonly string[],
): Promise<void> {
  const snapshot = member.replica.shortenReplay();
  if (snapshot) await Promise.all([member.handOver(leaving), snapshot]);
  await doors.retire();
  await member.retire(leaving);
}

/** Counts what stores use of a node. Only a member with data reports on them. */
function observeStores(
  { member, pipeline }: Tier,
  hasData: boolean,
  sources: Pick<TierContext, "tls"> & { readonly doors: Doors; readonly debugLog: DebugLog },
): { readonly uses: StoreUses; readonly reporter: StoreReporter | undefined } {
  const uses = new StoreUses(pipeline);
  const reporter = member && hasData ? new StoreReporter(member, { ...sources, uses }) : undefined;
  return { uses, reporter };
}

/** Starts the alarms for connections, DNS, doors, stores and a restore. The result reports them. */
function watchProcess(
  config: NodeConfig,
  tier: Tier,
  outlets: Pick<TierContext, "log" | "journal"> & {
    readonly doors: Doors;
    readonly uses: StoreUses;
    readonly reporter: StoreReporter | undefined;
  },
  disposers: AsyncDisposableStack,
): (services: Services) => Services {
  const crowding = new ProcessAlarm("connections", config, outlets);
  const dns = new ProcessAlarm("dns", config, outlets);
  const doors = new ProcessAlarm("door", config, outlets);
  const limits = new ProcessAlarm("store", config, outlets);
  const restore = new ProcessAlarm("restore", config, outlets);
  const stores = new StoreAlarmWatch(outlets.journal);
  const names = new PeerNames(machineNames, config.node);
  const look = (): void => {
    crowding.set(crowdingOf(connectionAccount, config.node));
    doors.set(outlets.doors.stores?.alarm);
    restore.set(unconfirmedOf((tier.member ?? tier).tree, config.node));
    outlets.uses.forgetGone(outlets.doors.roots);
    outlets.reporter?.sample();
    stores.look(outlets.reporter?.health() ?? []);
    limits.set(...limitedStoresOf(outlets.uses, config.node));
    const nodes = (tier.member ?? tier).topology ?? [];
    dns.set(names.look(nodes.map((node) => addressFor(node, config.region))));
  };
  disposers.defer(inStep(systemClock, alarmsPollMs, look));
  return (services) =>
    [crowding, dns, doors, limits, restore].reduce(
      (inner, alarm) => alarm.reportedBy(inner),
      services,
    );
}

/** Returns the id of a tier's platform. An edge retains the id while it recopies its tree. */
function identityOf(tier: Tier): () => string {
  let known = "";
  return () => (known ||= tier.member?.platform ?? (tier.tree ? platformOf(tier.tree) : ""));
}

/** Extends a tier's services with the administrative methods that the server implements. */
function servicesOf(
  config: NodeConfig,
  tier: Tier,
  context: TierContext & {
    readonly doors: Doors;
    readonly uses: StoreUses;
    readonly reporter: StoreReporter | undefined;
    readonly storage: Server["storage"];
    readonly relayed: RelayedDoors | undefined;
    readonly events: ReturnType<typeof watchEvents>;
    readonly debugLog: DebugLog;
  },
  disposers: AsyncDisposableStack,
  measured: () => MeasuredNode,
): Services {
  const { channels, doors, meter, growth, journal, events, audit } = context;
  const tables = followSecurityTables(config, tier, context);
  disposers.defer(() => tables.stop());
  const { member } = tier;
  const topology = () => (member ?? tier).topology ?? [];
  const sessions = (member ?? tier).sessions ?? crash("a node is a member or an edge");
  const others = (member ?? tier).others ?? crash("a node is a member or an edge");
  disposers.defer(() => others.close());
  channels.suspicionsOf = (address) => others.view.suspicionsOf(address);
  // A node closes a connection with too many resets, so the doors' clients must not share it.
  const connectionTo = (address: string, lane = "") =>
    channels.connectionTo(address, `native ${lane}`);
  const links = { others, topology, connectionTo, clock: systemClock };
  let services = withRouting(tier.services(), sessions, links);
  const means = { node: sessions.member, clock: systemClock, randomBytes };
  services = withRecipes(services, { ...means, links, log: context.log });
  services = withDetours(services, means.node, links);
  services = withZones(services, forwardedAccess(sessions, { ...links, randomBytes }));
  services = withPlatformMethods(services, config, tier, context);
  const declared = config.stores;
  const stores = services.admin?.stores;
  if (declared && member && stores)
    disposers.defer(createDeclaredStores(declared, member, stores, context.log));
  if (member) {
    disposers.defer(logUnapplied(config, member, context.log));
    disposers.defer(compactStores(member, context.log));
  }
  services = withDoors(services, doors, context.relayed, context.uses);
  if (context.reporter) services = withStoreReports(services, context.reporter);
  services = withSettingsReport(services, config, context.tls);
  services = withOpenings(withEncryption(services, config), config);
  const { storage, log } = context;
  if (member !== undefined && storage !== undefined) {
    const { rewrite } = member.replica;
    const directory = config.data ?? "";
    services = withKeyRetirement(services, { config, storage, rewrite, log });
    services = withUnpurged(services, directory, () => member.tree.holding.zones.isRestricted, log);
  }
  services = withUsage(services, config, { meter, growth, member, traffic: channels.traffic });
  services = withEvents(services, journal, events.elections);
  services = withAudit(services, audit);
  services = withDebugging(services, config, { ...context, measured });
  if (services.admin === undefined) return services;
  const admin = withOperatorRules(
    services.admin,
    tables.rules,
    operatorAudit(audit, config),
    tables.guard,
    (identities) => refuseOutdated(sessions.member, identities),
  );
  const advertising: typeof admin.topology = async (...asked) => {
    return { ...(await admin.topology(...asked)), advertised: config.advertise };
  };
  return { ...services, admin: { ...admin, topology: advertising } };
}
