/** A group of three on virtual time, one of whose members needs a snapshot with large values. */
import { type Group, Scene, SessionClient, standIn } from "@meridian/replica/harness";
import type { PeerTransport } from "@meridian/transport";
import { storeMark, valueChangesOf } from "@meridian/tree";

const root = "/regions/us-west";
const plan = { cluster: "us-west", voters: 3 };

/** The value of the nth write. The first is sent in several parts. */
function valueOf(number: number, bytes: number): Buffer {
  return Buffer.alloc(number === 0 ? 700_000 : bytes, `<${number}>`);
}

export class Stage {
  readonly scene = new Scene(1, [plan]);
  group!: Group;
  /** The member that was away, and the leader that sends to it first. */
  receiver = "";
  sender = "";
  /** Called for each batch that the sender reads, and each write of the receiver's disk. */
  onStep: (side: "sender" | "receiver") => void = () => {};
  /** What senders have read for their snapshots, and the index of each attempt's snapshot. */
  readBytes = 0;
  readonly attempts: number[] = [];
  /** The number of snapshots that members have begun to store from their first record. */
  arrivals = 0;
  #client!: SessionClient;
  #firstIndex = 0;
  readonly #values: Buffer[] = [];

  /** Overwrites three keys of a store while a member is down, until the log has lost its start. */
  static async start(writes: number, valueBytes: number): Promise<Stage> {
    const stage = new Stage();
    const { scene } = stage;
    const group = (stage.group = await scene.group(plan, {
      limits: { snapshotEntries: 5, keptEntries: 1 },
      hooks: {
        peers: (_, peers) => stage.#observed(peers),
        storage: (_, storage) =>
          standIn(storage, {
            stageSnapshot: (...args) => ((stage.arrivals += 1), storage.stageSnapshot(...args)),
          }),
        writing: (name) => name === stage.receiver && stage.onStep("receiver"),
      },
    }));
    stage.sender = (await group.led()).place.node;
    const client = (stage.#client = new SessionClient(scene, "client", 7, 600_000));
    await client.open(stage.sender);
    const names = [storeMark, "0", "1", "2"];
    await scene.answered(...names.map((name) => client.create(`${root}/${name}`)));
    stage.#firstIndex = group.member(stage.sender).tree.appliedIndex;
    stage.receiver = group.followers[0]?.place.node ?? "";
    group.crash(stage.receiver);
    await stage.write(writes, valueBytes);
    await stage.snapshot();
    return stage;
  }

  async write(count: number, bytes: number): Promise<void> {
    for (let left = count; left > 0; left -= 1) {
      const number = this.#values.length;
      const data = valueOf(number, bytes);
      this.#values.push(data);
      const set = { path: `${root}/${number % 3}`, data, version: -1 };
      await this.scene.answered(...this.#client.writeAll([{ set }]));
    }
  }

  /** Writes until the sender's snapshot has everything so far. */
  async snapshot(): Promise<void> {
    const { storage, part } = this.group.life(this.sender);
    const { appliedIndex } = part.member.tree;
    while ((storage.log.snapshot()?.index ?? 0) <= appliedIndex) {
      await this.write(1, 10);
      await this.scene.run(300);
    }
  }

  /** Whether the receiver has applied all that its peers have. */
  get isLevel(): boolean {
    const indexes = this.group.members.map(({ tree }) => tree.appliedIndex);
    return indexes.length === 3 && new Set(indexes).size === 1;
  }

  /** Starts the members that are down or have ended, as a supervisor would, until all are level. */
  async recover(): Promise<void> {
    const { group, scene } = this;
    for (let left = 120; left > 0; left -= 1) {
      for (const name of group.names) {
        if (group.fatal.delete(name) && group.runs(name)) group.crash(name);
        if (!group.runs(name)) await group.boot(name);
      }
      await scene.run(1_000);
      if (this.isLevel && group.fatal.size === 0) return;
    }
    throw new Error("the members never became level");
  }

  /** What differs from the same digest everywhere, and every revision at the receiver. */
  faults(): readonly string[] {
    const digests = new Set(this.group.members.map(({ tree }) => tree.digest()));
    if (digests.size > 1) return ["the digests differ"];
    const { tree } = this.group.member(this.receiver);
    const found: Uint8Array[] = [];
    for (let at = this.#firstIndex; at < tree.appliedIndex;) {
      const part = tree.values.since(at, root);
      if (part === undefined) throw new Error(`the revisions after ${at} are lost`);
      for (const { transaction } of part.entries)
        for (const { after } of valueChangesOf(transaction, root) ?? [])
          if (after) found.push(after.data);
      at = part.through;
    }
    if (found.length !== this.#values.length) return [`there are ${found.length} revisions`];
    return found.flatMap((it, at) => (this.#values[at]?.equals(it) ? [] : `write ${at} is wrong`));
  }

  #observed(peers: PeerTransport): PeerTransport {
    const sendSnapshot: PeerTransport["sendSnapshot"] = (to, snapshot) => {
      this.attempts.push(snapshot.mark.index);
      return peers.sendSnapshot(to, { ...snapshot, records: this.#counted(snapshot.records) });
    };
    return standIn(peers, { sendSnapshot });
  }

  async *#counted(batches: AsyncIterable<readonly Uint8Array[]>) {
    for await (const batch of batches) {
      for (const { byteLength } of batch) this.readBytes += byteLength;
      this.onStep("sender");
      yield batch;
    }
  }
}
