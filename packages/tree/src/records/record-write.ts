import { utf8Text } from "@meridian/merge";
import { isWithin, parseZones, quote, tablesPath, zonesPath } from "@meridian/zones";
import { refuseByRules, verbsOfWrites } from "../access/access-check.ts";
import { isAdministrator } from "../access/access-rules.ts";
import { refuseRevoker } from "../access/revocations.ts";
import { issuedIn } from "../access/tenants.ts";
import type { AccessOperation, NodeOperation, Operation } from "../command.ts";
import type { Failure } from "../failure.ts";
import { keyAt } from "../keys/key-path.ts";
import { hasKey } from "../keys/key-range.ts";
import type { State } from "../state.ts";
import type { ValueOperation } from "../values/operation.ts";
import { accountsEnd } from "../values/versioned-roots.ts";
import {
  type Fault,
  markersOf,
  recordAt,
  recordsNear,
  refusalFor,
  type SystemRecord,
  systemRecords,
} from "./records.ts";
import { refuseStoreWrite, refuseSubtreeDeletion } from "./store-write.ts";
import { type Surroundings, unmatchedEntry } from "./unmatched-entries.ts";

/** The origin of a write. */
export interface Writer {
  readonly identities?: readonly string[] | undefined;
  /** Whether a server has composed the write, to carry out a call with these identities. */
  readonly isOwn?: boolean | undefined;
}

/** The refusal of a write, with the index of the part that caused it. */
export type RecordRefusal = Failure & { readonly part: number };

type Step = Operation | NodeOperation | ValueOperation;
type Change = Extract<Step, { kind: "create" | "set" | "delete" | "set-acl" | "put" | "clear" }>;

/**
 * Validates what a write would do below `/meridian`, and to stores. A node calls this before the
 * write enters a log: logs of earlier releases hold writes that it refuses, and must replay to the
 * same state. The names in a table are checked only with `surroundings`.
 */
export function refuseRecordWrite(
  state: State,
  operation: Operation,
  writer: Writer,
  surroundings?: Surroundings,
): RecordRefusal | undefined {
  const whole = operation.kind === "provisional" ? operation.operation : operation;
  const steps: readonly Step[] =
    whole.kind === "multi" || whole.kind === "values" ? whole.operations : [whole];
  // An etcd door asks the guard itself, and no key maps to a store's bookkeeping.
  const hasStores =
    state.stores.guard !== undefined && whole.kind !== "values" && !isOfServer(writer);
  for (let part = 0; part < steps.length; part += 1) {
    const step = steps[part];
    if (step === undefined) continue;
    const ofStore =
      hasStores && isNodeWrite(step)
        ? refuseStoreWrite(state, step, writer.identities ?? [], whole !== operation)
        : undefined;
    const refusal = ofStore ?? refuseStep(state, step, operation.kind, writer, surroundings);
    if (refusal !== undefined) return { ...refusal, part };
  }
  return hasStores ? refuseSubtreeDeletion(state, whole, writer.identities) : undefined;
}

/** Whether a write is a server's work. Other superusers, such as ZooKeeper's, are callers. */
export function isOfServer({ isOwn, identities }: Writer): boolean {
  return isOwn === true || identities?.includes("super:node") === true;
}

function isNodeWrite(step: Step): step is NodeOperation | AccessOperation {
  return step.kind in verbsOfWrites;
}

function refuseStep(
  state: State,
  step: Step,
  way: Operation["kind"],
  writer: Writer,
  surroundings: Surroundings | undefined,
): Failure | undefined {
  if (step.kind === "clear-keys") return refuseRange(state, step);
  if ((step.kind === "create" || step.kind === "set") && step.path.endsWith(accountsEnd))
    return refuseAccounts(step.path, writer);
  if (!("path" in step) || !step.path.startsWith(tablesPath)) return undefined;
  if (step.kind === "check" || step.kind === "expect" || step.kind === "compare") return undefined;
  return refuseChange(state, step, way, writer, surroundings);
}

/** Accounts close their root, so a caller that wrote them could shut others out of any subtree. */
function refuseAccounts(path: string, writer: Writer): Failure | undefined {
  if (isOfServer(writer) || isAdministrator(issuedIn(writer.identities ?? []))) return undefined;
  const message = `${quote(path)} is for the users of an etcd door: use \`etcdctl user\``;
  return { code: "PERMISSION_DENIED", message };
}

function refuseChange(
  state: State,
  step: Change,
  way: Operation["kind"],
  writer: Writer,
  surroundings: Surroundings | undefined,
): Failure | undefined {
  // A door may write a client's keys under the identity of its node.
  if (way !== "values" && isOfServer(writer) && recordAt(step.path)?.writer !== "founder")
    return undefined;
  const { identities = [] } = writer;
  const fault = faultOfChange(step) ?? faultOfData(state, step, way, identities, surroundings);
  if (fault === undefined) return undefined;
  // A restore by an earlier release creates each node, and leaves an equal one alone.
  const exists =
    step.kind === "create" &&
    step.mode === "persistent" &&
    state.nodes.get(step.path) !== undefined;
  return (
    (state.rules && refuseByRules(state.rules, identities, "admin", step.path)) ??
    refuseRevoker(identities, step.kind, step.path) ??
    (exists ? { code: "NODE_EXISTS", message: refusalFor(fault).message } : refusalFor(fault))
  );
}

/** Describes why a caller may not make a change, whatever its data. */
function faultOfChange(change: Change): string | undefined {
  const { path } = change;
  const record = recordAt(path);
  const fault = record && faultAtRecord(record, change);
  if (record && fault) return `${quote(record.path)} ${fault}: ${record.remedy}`;
  const isFleeting =
    change.kind === "create"
      ? change.mode !== "persistent"
      : change.kind === "put" && (change.owner ?? 0) !== 0;
  if (!isFleeting || !recordsNear(path).some((it) => isWithin(it.path, path))) return undefined;
  return `${quote(path)} must be a persistent node: write it without a session, lease or TTL`;
}

function faultAtRecord(record: SystemRecord, { kind, path }: Change): string | undefined {
  const isDeletion = kind === "delete" || kind === "clear";
  if (record.writer === "restore" && isDeletion) return undefined;
  if (record.writer !== "operators") return "belongs to the servers and cannot be changed";
  // A child would create a missing table as its parent, without data.
  if (path !== record.path) return isDeletion ? undefined : "cannot have children";
  if (isDeletion) return record.isOptional ? undefined : "cannot be deleted";
  // Only a set goes through a handover.
  return kind === "put" && path === zonesPath ? "cannot be written as an etcd key" : undefined;
}

function faultOfData(
  state: State,
  change: Change,
  way: Operation["kind"],
  identities: readonly string[],
  surroundings: Surroundings | undefined,
): Fault | undefined {
  if (!("data" in change) || change.data === undefined) return undefined;
  const { path, data } = change;
  // `writeNode` calls `faultOf` for the other writes, after it has checked their versions.
  if (way === "values" || way === "provisional") {
    const fault = recordAt(path)?.faultOf?.(data, identities, state);
    if (fault !== undefined) return fault;
  }
  if (path === zonesPath) return faultOfRoots(state, data);
  return surroundings && unmatchedEntry(state, { path, data }, identities, surroundings);
}

/** A new zone would create its root in a record, or give the record to another cluster. */
function faultOfRoots({ zones }: State, data: Uint8Array): string | undefined {
  const table = parseZones(utf8Text(data));
  if (typeof table === "string") return undefined;
  for (const { prefix } of table.zones) {
    // The zone table always exists, and `parseZones` checks its owner.
    const record = prefix === zonesPath ? undefined : recordAt(prefix);
    if (record === undefined || zones.zones.some((it) => it.prefix === prefix)) continue;
    return `no zone can begin at or below ${quote(record.path)}: choose another prefix`;
  }
  // A template such as `/{region}/stores` matches a record without naming it.
  for (const { path } of systemRecords) {
    const {
      cluster,
      zone: { prefix },
    } = table.ownership(path);
    const isKept = prefix === zones.ownership(path).zone.prefix;
    if (isKept || cluster === table.ownership(zonesPath).cluster) continue;
    return `the zone ${quote(prefix)} would cover ${quote(path)}: choose another prefix`;
  }
  return undefined;
}

/** Refuses a range that can hold a record, since that may be created before the delete applies. */
function refuseRange(
  state: State,
  { root, range }: Extract<Step, { kind: "clear-keys" }>,
): Failure | undefined {
  if (root !== "/" && !isWithin(root, tablesPath)) return undefined;
  const record = [...systemRecords, markersOf(state.cluster)].find(({ path, isOptional }) => {
    if (isOptional || !state.owns(path)) return false;
    if (isWithin(root, path)) return true;
    const key = isWithin(path, root) ? keyAt(root, path) : undefined;
    if (key === undefined) return false;
    return hasKey(range, key) || hasKey(range, `${key}/`) || range.from.startsWith(`${key}/`);
  });
  if (record === undefined) return undefined;
  const message = `${quote(record.path)} cannot be deleted: choose a range without it`;
  return { code: "BAD_ARGUMENTS", message };
}
