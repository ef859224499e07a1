import type { AdminService, Encodable, Method } from "@meridian/wire";

/** A request for each method of a service. */
export type Samples<Service> = {
  readonly [Name in keyof Service]: Service[Name] extends Method<infer Request, infer _Response>
    ? Encodable<Request>
    : never;
};

/**
 * A valid request for each method of `Admin`. `path` is below the root of the zone of the region
 * `home`, and `address` is that of a member of a new cluster.
 */
export function adminSamples(
  path: string,
  home: string,
  address: string,
): Samples<typeof AdminService> {
  const zone = { prefix: path, consistency: "regional", home };
  const member = { node: "eu-1", address };
  return {
    ...managementSamples(path, home),
    status: {},
    topology: {},
    members: {},
    quotas: {},
    zones: {},
    sessions: {},
    doors: {},
    stores: {},
    events: {},
    usage: {},
    audit: {},
    diagnostics: {},
    setLogLevel: {},
    measureStore: { root: path },
    planZone: { zone },
    putZone: { zone },
    removeZone: { prefix: path },
    moveZone: { prefix: path, to: home },
    addRegion: { region: "eu", members: [member] },
    removeRegion: { region: "eu" },
    addGroup: { group: "g", voters: [{ ...member, region: "eu", group: "eu" }] },
    removeGroup: { group: "g" },
    createStore: { store: { name: "s", protocol: "etcd", allowAll: true } },
    removeStore: { name: "s" },
    planStoreRemoval: { name: "s" },
    setStore: { store: { name: "s" }, fields: ["quotaBytes"] },
    restoreStore: { name: "s", id: "a", begin: {} },
    workOnStore: { step: { root: path, action: "check" } },
    endSession: { sessionId: 7 },
    transferLeadership: { node: `${home}-2` },
    changeMembers: { remove: [`${home}-3`] },
    holdLeadership: {},
    standForElection: {},
    forcePromote: { region: home },
    finalizeUpgrade: {},
    changeAuthority: { root: path },
    raiseRevisions: {},
    reportBackup: { cluster: home, report: { location: "/sample", path: "/", periodMs: 60_000 } },
    forgetBackup: { cluster: home },
    retireKey: { key: "0123456789abcdef" },
    noteEvent: { event: { kind: "note", text: "a note" } },
    platformStatus: {},
    followEvents: { pastOnly: true, kind: "violation" },
  };
}

function managementSamples(path: string, home: string) {
  const grant = { identity: "user:sample", rule: { prefix: path, verbs: ["read"] } };
  const target = "serial:5a";
  const user = { directory: "/users", id: "sample" };
  return {
    listQuotas: {},
    setQuota: { quota: { path, nodesMax: 100 }, waitMs: 1 },
    removeQuota: { path },
    getAccessRules: {},
    grantAccess: grant,
    revokeAccess: grant,
    testAccess: { identities: ["user:sample"], verb: "read", path },
    auditWrites: {},
    listRevocations: {},
    revokeCertificate: { target, force: true },
    reinstateCertificate: { target },
    issueToken: { name: "sample" },
    listTokens: {},
    revokeToken: { name: "sample" },
    listHomes: { directory: user.directory },
    getHome: user,
    createHome: user,
    moveHome: { ...user, home },
    listJournal: {},
    restoreJournalEntry: { id: "unknown" },
    listProvisionalWrites: {},
  };
}
