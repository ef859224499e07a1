import type { AdminHandlers } from "@meridian/transport";
import type { AdminService } from "@meridian/wire";

type Calls = typeof AdminService;
type Handlers = Required<AdminHandlers>;

/** How a node guards one method of the Admin service. It audits each method that has an effect. */
export interface OperatorCall<Request> {
  /** Where `AdminHandlers` has the handler. By default, it has the method's name. */
  readonly at?: {
    [Group in keyof Handlers]: readonly [Group, keyof Handlers[Group]];
  }[keyof Handlers];
  /**
   * The callers that the access rules admit.
   *
   * - `anyone`: all, even before the node has loaded its rules and its deny list.
   * - `tree`: all, since the call accesses the tree with the caller's permissions. It goes on under
   *   the node's certificate, so only this node can see a revoked one.
   * - `admins`: those with the `admin` verb on `/meridian`.
   * - `fleet`: admins, and callers without an identity, as nodes are if certificates have no roles.
   */
  readonly admits: "anyone" | "tree" | "admins" | "fleet";
  /** Whether the handler leaves out what stores hide from the caller, so that tenants may call. */
  readonly isFiltered?: true;
  /** Whether an agent calls it so often that only refusals are audited. */
  readonly isRoutine?: true;
  /** What the call acts on, for the `path` of its audit record. */
  readonly subjectOf?: (request: Request) => string;
}

/** Every method of the Admin service. A method that is missing here does not compile. */
export const operatorCalls: {
  readonly [Name in keyof Calls]: OperatorCall<ReturnType<Calls[Name]["request"]["decode"]>>;
} = {
  status: { admits: "anyone" },
  topology: { admits: "anyone" },
  quotas: { admits: "anyone" },
  usage: { admits: "anyone" },
  doors: { admits: "admins" },
  audit: { admits: "admins" },
  diagnostics: { at: ["debug", "diagnostics"], admits: "admins" },
  setLogLevel: { at: ["debug", "setLogLevel"], admits: "admins", subjectOf: (it) => it.level },
  transferLeadership: { admits: "fleet" },
  standForElection: { admits: "fleet" },
  forcePromote: { admits: "fleet" },
  changeAuthority: { admits: "fleet", subjectOf: (it) => it.root },
  raiseRevisions: { admits: "fleet" },
  retireKey: { admits: "fleet", subjectOf: (it) => it.key },
  members: { at: ["membership", "members"], admits: "anyone" },
  changeMembers: { at: ["membership", "changeMembers"], admits: "fleet" },
  holdLeadership: { at: ["membership", "holdLeadership"], admits: "fleet" },
  finalizeUpgrade: { at: ["membership", "finalizeUpgrade"], admits: "fleet" },
  zones: { at: ["zones", "list"], admits: "tree" },
  planZone: { at: ["zones", "plan"], admits: "tree" },
  putZone: { at: ["zones", "put"], admits: "tree", subjectOf: (it) => it.zone?.prefix ?? "" },
  removeZone: { at: ["zones", "remove"], admits: "tree", subjectOf: (it) => it.prefix },
  moveZone: { at: ["zones", "move"], admits: "tree", subjectOf: (it) => it.prefix },
  addGroup: { at: ["zones", "addGroup"], admits: "tree", subjectOf: (it) => it.group },
  removeGroup: { at: ["zones", "removeGroup"], admits: "tree", subjectOf: (it) => it.group },
  addRegion: { at: ["zones", "addRegion"], admits: "tree", subjectOf: (it) => it.region },
  removeRegion: { at: ["zones", "removeRegion"], admits: "tree", subjectOf: (it) => it.region },
  stores: { at: ["stores", "list"], admits: "admins", isFiltered: true },
  measureStore: { at: ["stores", "measure"], admits: "fleet" },
  createStore: {
    at: ["stores", "create"],
    admits: "admins",
    subjectOf: (it) => it.store?.name ?? "",
  },
  removeStore: { at: ["stores", "remove"], admits: "admins", subjectOf: (it) => it.name },
  planStoreRemoval: { at: ["stores", "planRemoval"], admits: "admins", subjectOf: (it) => it.name },
  setStore: { at: ["stores", "set"], admits: "admins", subjectOf: (it) => it.store?.name ?? "" },
  restoreStore: { at: ["stores", "restore"], admits: "admins", subjectOf: (it) => it.name },
  workOnStore: { at: ["stores", "work"], admits: "fleet", subjectOf: (it) => it.step?.root ?? "" },
  sessions: { at: ["roster", "list"], admits: "admins" },
  endSession: { at: ["roster", "end"], admits: "admins" },
  events: { at: ["events", "list"], admits: "admins" },
  noteEvent: { at: ["events", "note"], admits: "admins" },
  platformStatus: { at: ["overview", "status"], admits: "anyone" },
  followEvents: { at: ["overview", "events"], admits: "admins" },
  listQuotas: { at: ["management", "listQuotas"], admits: "tree" },
  setQuota: {
    at: ["management", "setQuota"],
    admits: "tree",
    subjectOf: (it) => it.quota?.path ?? "",
  },
  removeQuota: { at: ["management", "removeQuota"], admits: "tree", subjectOf: (it) => it.path },
  getAccessRules: { at: ["management", "getAccessRules"], admits: "tree" },
  grantAccess: {
    at: ["management", "grantAccess"],
    admits: "tree",
    subjectOf: (it) => it.identity,
  },
  revokeAccess: {
    at: ["management", "revokeAccess"],
    admits: "tree",
    subjectOf: (it) => it.identity,
  },
  testAccess: { at: ["management", "testAccess"], admits: "tree" },
  auditWrites: { at: ["management", "auditWrites"], admits: "tree" },
  listRevocations: { at: ["management", "listRevocations"], admits: "tree" },
  revokeCertificate: {
    at: ["management", "revokeCertificate"],
    admits: "tree",
    subjectOf: (it) => it.target,
  },
  reinstateCertificate: {
    at: ["management", "reinstateCertificate"],
    admits: "tree",
    subjectOf: (it) => it.target,
  },
  issueToken: { at: ["management", "issueToken"], admits: "admins", subjectOf: (it) => it.name },
  listTokens: { at: ["management", "listTokens"], admits: "admins" },
  revokeToken: { at: ["management", "revokeToken"], admits: "admins", subjectOf: (it) => it.name },
  listHomes: { at: ["management", "listHomes"], admits: "tree" },
  getHome: { at: ["management", "getHome"], admits: "tree" },
  createHome: { at: ["management", "createHome"], admits: "tree", subjectOf: (it) => it.directory },
  moveHome: { at: ["management", "moveHome"], admits: "tree", subjectOf: (it) => it.directory },
  listJournal: { at: ["management", "listJournal"], admits: "tree" },
  restoreJournalEntry: {
    at: ["management", "restoreJournalEntry"],
    admits: "tree",
    subjectOf: (it) => it.id,
  },
  listProvisionalWrites: { at: ["management", "listProvisionalWrites"], admits: "tree" },
  reportBackup: { at: ["backups", "report"], admits: "admins", isRoutine: true },
  forgetBackup: { at: ["backups", "forget"], admits: "admins" },
};
