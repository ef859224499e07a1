import type { StoredValue } from "../nodes/stored-value.ts";
import { invariant } from "../invariant.ts";
import type { NodeRecord } from "../nodes/node-view.ts";
import type { HeaderRecord, SnapshotRecord } from "./snapshot.ts";
import type { PlainNode } from "../nodes/plain-node.ts";
import type { State } from "../state.ts";
import { Incoming } from "../stores/incoming.ts";
import { parseRegions, regionsPath } from "../zones/region-list.ts";
import { findStrays } from "../zones/strays.ts";
import { fixRoots, readZones } from "../zones/zone-switch.ts";
import { Znode } from "../nodes/znode.ts";

/** Adds one snapshot record to a state that is being restored. Records must be added in order. */
export function restoreRecord(state: State, record: SnapshotRecord): void {
  switch (record.kind) {
    case "header":
      return restoreHeader(state, record);
    case "node":
      return restoreNode(state, record);
    case "quota":
      return state.nodes.quotas.restore(record.quota);
    case "session":
      return state.sessions.restore(record.session);
    case "request":
      return state.requests.set(record.request);
    case "identity":
      return state.identities.add(record.identity);
    case "ending":
      return state.sessions.end(record.session);
    case "cursor":
      state.cursors.set(record.position.cluster, record.position);
      return;
    case "copy":
      return state.copies.note(record.copy);
    case "difference":
      return state.copies.hold(record.origin, record.share, record.difference);
    case "incoming": {
      const { root } = record.progress;
      const incoming = state.stores.incoming.get(root) ?? new Incoming(record.progress);
      state.stores.incoming.set(root, incoming);
      return incoming.add(record, state.nodes);
    }
    case "versions":
      return state.versions.restore(record);
    case "tombstone":
      return state.eventual.restoreTombstone(record.change);
    case "loss":
      return state.journal.add(record.loss);
    case "provisional":
      return state.provisional.add(record.write);
  }
}

/** Adds a plain snapshot node to a state that is being restored. */
export function restorePlain({ nodes }: State, plain: PlainNode, stored?: StoredValue): void {
  const node = new Znode(plain.path, plain.czxid, plain.ctimeMs);
  const { ctimeMs, mtimeMs, aversion, cversion } = plain;
  node.mzxid = plain.mzxid;
  node.pzxid = plain.pzxid;
  node.version = plain.version;
  if (mtimeMs !== ctimeMs) node.mtimeMs = mtimeMs;
  if (aversion !== 0) node.aversion = aversion;
  if (cversion !== 0) node.cversion = cversion;
  node.nextSequence = plain.nextSequence;
  nodes.insertPlain(node, plain, stored);
}

/** Derives the rest of the state from the records. The history begins after them. */
export function finishRestore(state: State, incarnation: number = state.incarnation): void {
  // Clients may have seen other revisions in the history that a promotion has ended.
  if (incarnation !== state.incarnation) state.versions.clear();
  state.incarnation = incarnation;
  state.regionList = parseRegions(state.nodes.get(regionsPath)?.data);
  if (readZones(state)) fixRoots(state);
  state.readAccess();
  state.stores.review();
  state.stores.reviewAccounts(0);
  findStrays(state);
  state.absences.read();
  // The process may have crashed after taking the snapshot for a new restriction, but before
  // deleting the old log.
  if (state.isWithheld) state.residueIndex = state.appliedIndex;
  state.resetHistory();
  state.versions.finishRestore();
  state.nodes.settle();
}

function restoreHeader(state: State, header: HeaderRecord): void {
  invariant(state.appliedIndex === 0, "a snapshot has one header");
  state.appliedIndex = header.index;
  state.incarnation = header.incarnation;
  state.founding = header.founding;
  state.cluster = header.founding?.cluster ?? "";
  state.eventual.restore(header.clock, header.forgotten);
  for (const [cluster, index] of header.completeAfter ?? [])
    state.completeAfter.set(cluster, index);
  for (const authority of header.authorities ?? []) state.authorities.restore(authority);
  state.authorities.jumps = header.jumps ?? [];
  state.authorities.numberings.all = header.numberings ?? [];
  state.formerHomes.all = header.formerHomes ?? [];
  state.lastWrites = header.lastWrites ?? [];
  state.lacks.set(header.lacks ?? []);
  state.backups.all = header.backups ?? [];
  state.leftovers = header.leftovers ?? [];
}

function restoreNode(state: State, { change, nextSequence }: NodeRecord): void {
  const { path, stored, stat } = change;
  const node = new Znode(path, stat.czxid, stat.ctimeMs);
  node.take(change, true);
  if (stored === undefined) node.data = change.data;
  else node.store(stored);
  node.nextSequence = nextSequence;
  if (stat.ephemeralOwner !== 0) node.owner = stat.ephemeralOwner;
  state.nodes.insert(node);
  state.nodes.settleData(node);
  state.nodes.settle();
  state.reaps.note(change);
}
