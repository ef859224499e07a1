import { createHash } from "node:crypto";
import { AnswerSize, makeRoom } from "../kv/range.ts";
import { bytesOf } from "../protocol/key-bytes.ts";
import type { EtcdCall } from "../calls/meaning.ts";
import { bigintOf, type Int64, numberOf } from "../protocol/integers.ts";
import { refusal, unsupported } from "../protocol/status.ts";
import { inTurns, type Steps } from "../server/turns.ts";
import type { Store } from "../store/store.ts";
import type { Members } from "./members.ts";
import { clusterVersion, serverVersion } from "./version.ts";

/** etcd's `AlarmType.NOSPACE`. */
const noSpace = 1;
/** etcd's `AlarmAction`. */
const list = 0;
const activate = 1;

interface AlarmRequest {
  readonly action?: number;
  readonly memberID?: Int64;
  /** The type of alarm; 0 lists all types. */
  readonly alarm?: number;
}

/** The parts of etcd's `Maintenance` service that apply to Meridian. */
export class MaintenanceService {
  readonly #store: Store;
  readonly #members: Members;

  constructor(store: Store, members: Members) {
    this.#store = store;
    this.#members = members;
  }

  status(): object {
    const { node, tree, space } = this.#store;
    const { leader = "", lastIndex, term, learners, place } = node;
    const errors = leader === "" ? ["etcdserver: no leader"] : [];
    if (leader !== "" && !node.serving) errors.push("meridian: this member is not serving");
    if (space.alarm !== undefined) errors.push(`alarm:NOSPACE ${space.alarm}`);
    return {
      header: this.#store.header(),
      version: serverVersion,
      storageVersion: clusterVersion,
      downgradeInfo: {},
      dbSize: space.totalBytes,
      dbSizeInUse: space.totalBytes,
      dbSizeQuota: space.quotaBytes ?? 0,
      leader: leader === "" ? 0 : this.#store.memberIdOf(leader),
      raftIndex: lastIndex,
      raftTerm: term,
      raftAppliedIndex: tree.appliedIndex,
      errors,
      isLearner: learners.includes(place.node),
    };
  }

  /** Reports NOSPACE while writes that add data are rejected. The alarm ends by itself. */
  alarm({ action = list, memberID, alarm = 0 }: AlarmRequest): object {
    const header = this.#store.header();
    const isFull = this.#store.space.alarm !== undefined;
    if (action === list) {
      const isListed = isFull && (alarm === 0 || alarm === noSpace);
      return { header, alarms: isListed ? [{ memberID: header.member_id, alarm: noSpace }] : [] };
    }
    if (action === activate && alarm !== 0) {
      throw unsupported("raising an alarm", "a node raises its own");
    }
    if (isFull && alarm === noSpace && bigintOf(memberID) === bigintOf(header.member_id)) {
      throw unsupported("disarming an alarm", "it ends when the store has space again");
    }
    return { header };
  }

  downgrade(): never {
    throw unsupported("downgrade", "use `meridian fleet upgrade`");
  }

  /** Does nothing, because storage is compacted automatically. */
  defragment(): object {
    return { header: this.#store.header() };
  }

  async hash(_request: object, call: EtcdCall): Promise<object> {
    const header = this.#store.header();
    const { revision } = this.#store;
    return { header, hash: await inTurns(call.request.caller, this.#hashAt(revision)) };
  }

  /** Hashes the keys at a revision. All members return the same hash. */
  async hashKeys(
    { revision: wanted }: { readonly revision?: Int64 },
    call: EtcdCall,
  ): Promise<object> {
    await this.#store.catchUp();
    const at = numberOf(wanted);
    const { revisions } = this.#store;
    revisions.check(at);
    const hashed = at <= 0 ? revisions.inHeader(revisions.current) : at;
    return {
      header: this.#store.header(),
      hash: await inTurns(call.request.caller, this.#hashAt(revisions.upTo(hashed))),
      compact_revision: revisions.shown(revisions.compactedBefore(revisions.upTo(at))) || -1,
      hash_revision: hashed,
    };
  }

  async moveLeader(request: { readonly targetID?: Int64 }, call: EtcdCall): Promise<object> {
    const { node } = this.#store;
    if (node.leader !== node.place.node) throw refusal("notLeader");
    const target = this.#members.nameOf(bigintOf(request.targetID));
    if (target === node.leader) return { header: this.#store.header() };
    if (target !== undefined && this.#store.isRecorded) {
      throw unsupported("moving the leader of a store", "all stores of its home share that leader");
    }
    if (target === undefined || !node.transferLeadership(target)) {
      throw refusal("badTransferee");
    }
    await this.#store.conditions.until(() => node.leader === target, call.request.caller.signal);
    return { header: this.#store.header() };
  }

  *#hashAt(revision: number): Steps<number> {
    const hash = createHash("sha256");
    const keys = this.#store.revisions.at(revision, { from: "", to: undefined });
    const size = new AnswerSize();
    yield* makeRoom(keys, "", Infinity, size);
    for (const { key, value } of (yield* keys.read("", Infinity, size)).entries) {
      const { data, stat } = value;
      hash.update(`${bytesOf(key).toString("hex")} ${stat.mzxid} ${data.byteLength} `).update(data);
      yield;
    }
    return hash.digest().readUInt32BE();
  }
}
