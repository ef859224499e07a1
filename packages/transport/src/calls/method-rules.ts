import type * as wire from "@meridian/wire";
import {
  AdminService,
  ChangesService,
  CoordinationService,
  DetourService,
  HealthService,
  LocalPlatformService,
  PeerService,
  RecipesService,
} from "@meridian/wire";
import { type CallKind, callKinds } from "../grpc/charges/call-kinds.ts";
import type { CallRule } from "./call-rule.ts";
import { requestRules } from "./request-rules.ts";

/** What a gRPC method is. */
export interface MethodRule extends CallRule {
  readonly charge: CallKind;
  /** The role that a certificate or a bearer token needs. A node may do what an admin may. */
  readonly role: "client" | "admin" | "node";
  /** Whether the answer may be a list, or a value that another node has sent. */
  readonly isListing?: true;
  /** Whether a detour carries the method for callers other than nodes. */
  readonly isDetoured?: true;
}

type Wire = typeof wire;

/** The generated services. */
type ServiceName = {
  [Name in keyof Wire]: Name extends `${string}Service` ? Name : never;
}[keyof Wire];

/** A row for each method of each generated service. */
type MethodRules = {
  readonly [Service in ServiceName]: Readonly<Record<keyof Wire[Service], MethodRule>>;
};

/** The node reports what it knows. */
const report: CallRule = { effect: "none", proof: "none", resend: "freely" };
const read: CallRule = { ...report, proof: "read-index" };
/** A change that a second copy joins, or finds done. */
const work: CallRule = { effect: "steps", proof: "leader", resend: "freely" };
/** A change whose late copy could undo a later one. */
const change: CallRule = { ...work, resend: "never" };
/** A change that the node makes on its own, also without a leader. */
const ownChange: CallRule = { ...change, proof: "none" };
/** A method that carries other requests, whose rows decide. It counts as the worst of them. */
const carrier: CallRule = { effect: "steps", proof: "none", resend: "never" };

function forClients(rule: CallRule, charge = callKinds.request): MethodRule {
  return { ...rule, charge, role: "client" };
}

function forAdmins(rule: CallRule): MethodRule {
  return { ...rule, charge: callKinds.admin, role: "admin" };
}

function forNodes(rule: CallRule, charge = callKinds.stream): MethodRule {
  return { ...rule, charge, role: "node" };
}

const observing = forClients(report, callKinds.admin);
/** Methods that access znodes with the caller's permissions, as any client could by itself. */
const reading = forClients(read, callKinds.wait);
const editing = forClients(change, callKinds.wait);
/** Raft tolerates a repeated message. */
const raft = forNodes({ ...work, proof: "none" });
const fault = forAdmins({ ...work, proof: "none" });

/** Every method of Meridian's protocol. A new method does not compile until it has a row here. */
export const methodRules: MethodRules = {
  CoordinationService: {
    session: {
      ...forClients({ ...carrier, resend: "once-proved" }, callKinds.session),
      isDetoured: true,
    },
    execute: { ...forClients(carrier), isListing: true },
    create: forClients(requestRules.create),
    set: forClients(requestRules.set),
    delete: forClients(requestRules.delete),
    multi: forClients(requestRules.multi),
    get: { ...forClients(requestRules.get), isListing: true },
    exists: forClients(requestRules.exists),
    children: { ...forClients(requestRules.children), isListing: true },
    sync: forClients(requestRules.sync),
    watch: forClients(requestRules.watch, callKinds.watch),
  },
  RecipesService: {
    openSession: forClients(change, callKinds.opening),
    keepAlive: forClients(work, callKinds.renewal),
    closeSession: forClients(work, callKinds.renewal),
    lock: forClients(work, callKinds.wait),
    unlock: forClients(work, callKinds.renewal),
    campaign: forClients(work, callKinds.wait),
    resign: forClients(work, callKinds.renewal),
    leader: forClients(read, callKinds.wait),
    add: forClients(requestRules.addition),
    getCounter: forClients(read),
  },
  ChangesService: {
    follow: { ...forClients(report, callKinds.stream), isDetoured: true },
  },
  AdminService: {
    status: { ...observing, isDetoured: true },
    topology: { ...forClients(report, callKinds.lightAdmin), isDetoured: true },
    members: forClients(report, callKinds.probe),
    quotas: observing,
    zones: forClients(read, callKinds.admin),
    sessions: observing,
    doors: observing,
    stores: forClients(read, callKinds.admin),
    events: observing,
    usage: observing,
    audit: forAdmins(report),
    diagnostics: forAdmins(report),
    setLogLevel: forAdmins(ownChange),
    measureStore: forAdmins(report),
    planZone: forAdmins(read),
    putZone: forAdmins(change),
    removeZone: forAdmins(change),
    moveZone: forAdmins(change),
    addRegion: forAdmins(change),
    removeRegion: forAdmins(change),
    addGroup: forAdmins(change),
    removeGroup: forAdmins(change),
    createStore: forAdmins(change),
    removeStore: forAdmins(change),
    planStoreRemoval: forAdmins(work),
    setStore: forAdmins(change),
    restoreStore: forAdmins(change),
    workOnStore: forAdmins(work),
    endSession: forAdmins(work),
    transferLeadership: forAdmins(change),
    changeMembers: forAdmins(change),
    holdLeadership: forAdmins(change),
    standForElection: forAdmins(change),
    forcePromote: forAdmins(ownChange),
    finalizeUpgrade: forAdmins(work),
    changeAuthority: forAdmins(change),
    raiseRevisions: forAdmins(change),
    retireKey: forAdmins(ownChange),
    noteEvent: forAdmins(ownChange),
    platformStatus: observing,
    followEvents: forClients(report, callKinds.watch),
    listQuotas: observing,
    setQuota: editing,
    removeQuota: editing,
    getAccessRules: reading,
    grantAccess: editing,
    revokeAccess: editing,
    testAccess: reading,
    auditWrites: editing,
    listRevocations: reading,
    revokeCertificate: forAdmins(change),
    reinstateCertificate: forAdmins(change),
    issueToken: forAdmins(change),
    listTokens: forAdmins(read),
    revokeToken: forAdmins(change),
    listHomes: { ...reading, proof: "position" },
    getHome: reading,
    createHome: editing,
    moveHome: editing,
    listJournal: reading,
    restoreJournalEntry: editing,
    listProvisionalWrites: reading,
    reportBackup: forAdmins(change),
    forgetBackup: forAdmins(change),
  },
  LocalPlatformService: {
    inspect: forAdmins(report),
    kill: fault,
    restart: fault,
    partition: fault,
    heal: fault,
    delay: fault,
  },
  PeerService: {
    connect: raft,
    pulse: raft,
    installSnapshot: raft,
    meet: raft,
    refound: raft,
    relay: forNodes(carrier),
    forward: { ...forNodes(carrier, callKinds.request), isListing: true },
    forwardWatch: forNodes(requestRules.watch),
  },
  DetourService: {
    call: forClients(carrier, callKinds.lightAdmin),
    open: forClients(carrier, callKinds.detour),
  },
  HealthService: {
    check: forClients(report, callKinds.probe),
    list: forClients(report, callKinds.probe),
    watch: forClients(report, callKinds.stream),
  },
};

const services: { readonly [Service in ServiceName]: Readonly<Record<string, { path: string }>> } =
  {
    CoordinationService,
    RecipesService,
    ChangesService,
    AdminService,
    LocalPlatformService,
    PeerService,
    DetourService,
    HealthService,
  };

const byPath = new Map<string | undefined, MethodRule>(
  Object.entries(methodRules).flatMap(([service, rows]) => {
    const methods = services[service as ServiceName];
    return Object.entries<MethodRule>(rows).map(([name, row]) => [methods[name]?.path, row]);
  }),
);

/** The row of gRPC's reflection, and of an unknown path, which is charged before it is refused. */
const foreign = forClients(report, callKinds.stream);

/** The row of the method at a path, as `/package.Service/Method`. */
export function ruleOfMethod(path: string): MethodRule {
  return byPath.get(path) ?? foreign;
}
