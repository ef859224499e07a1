import { CreateMode } from "@meridian/wire";
import { Counter } from "../platform/counter.ts";
import { must } from "../platform/failure.ts";
import type { Counts, Scenario, Trace } from "../scenario.ts";
import { type BackedRegion, root, startRegion } from "./backed-region.ts";
import { type Backup, emptyBackup, type MemoryBackend, textOf } from "./memory-backend.ts";
import { Model } from "./model.ts";

const stores = ["first", "second", "meridian"] as const;
const failover = { latencyMs: 600, dwellMs: 1_000 };
const faults = ["hung member", "lost lease", "refusal", "restore", "missed writes"] as const;
const rounds = 6;

/** Checks a region with two backends against a map of what was acknowledged. */
export const backends: Scenario = {
  name: "backends",
  description: "backends hang, refuse values, lose leases and history, and are restored",
  async run(seed, trace) {
    const backups: Backup[] = [emptyBackup];
    const region = await startRegion(seed, {
      stores,
      failover,
      servers: 3,
      isTree: seed % 3 === 0,
      old: { k0: "old", k1: "old", k2: "old" },
      prepare: (first) => backups.push(first.backup),
    });
    trace.setup(`the ${region.first.isTree ? "first" : "second"} backend is a tree`);
    return await new Run(region, trace, backups).run();
  },
  required: {
    ...Object.fromEntries(faults.map((fault) => [fault, 0.4])),
    "session ended": 0.2,
    "node written back": 0.1,
    "restore without a note": 0.2,
    "writes replayed": 0.05,
    "gap reported": 0.1,
  },
};

class Run {
  readonly #region: BackedRegion;
  readonly #trace: Trace;
  readonly #model: Model;
  readonly #counter = new Counter();
  readonly #backups: ReadonlyMap<MemoryBackend, Backup[]>;
  /** Backups from between a write and its import. They are few, so restores prefer them. */
  readonly #aheadOfNote = new Set<Backup>();

  constructor(region: BackedRegion, trace: Trace, backups: Backup[]) {
    this.#region = region;
    this.#trace = trace;
    this.#model = new Model(region, trace);
    this.#backups = new Map([
      [region.first, backups],
      [region.second, [emptyBackup]],
    ]);
  }

  async run(): Promise<Counts> {
    await this.#region.level();
    for (let round = 1; round <= rounds; round += 1) {
      const [to, fault] = [this.#pick(stores), this.#pick(faults)];
      await this.#switchTo(to);
      await this.#work();
      // The authority is hit more often than the standby.
      const { first, second } = this.#region;
      const system = this.#pick([first, second, this.#authority ?? first]);
      this.#trace.event(`${fault} in ${system.name}, while ${to} is the authority`);
      this.#counter.count(fault);
      await this.#inflict(fault, system, round);
      await this.#model.check();
    }
    return this.#counter.all;
  }

  get #authority(): MemoryBackend | undefined {
    const { first, second, authority } = this.#region;
    return [first, second].find(({ name }) => name === authority());
  }

  #inflict(fault: (typeof faults)[number], system: MemoryBackend, round: number): Promise<void> {
    switch (fault) {
      case "hung member":
        return this.#hangMember(system);
      case "lost lease":
        return this.#loseLease(system, 1 + round);
      case "refusal":
        return this.#refuse();
      case "restore":
        return this.#restore(system);
      case "missed writes":
        return this.#missWrites();
    }
  }

  /** Writes on both sides, and takes backups at any moment. */
  async #work(): Promise<void> {
    const backUp = (written?: MemoryBackend): void => {
      for (const [system, backups] of this.#backups) {
        const { backup } = system;
        backups.push(backup);
        if (system === written) this.#aheadOfNote.add(backup);
      }
    };
    for (let count = 0; count < 5; count += 1) {
      const system = this.#pick([undefined, this.#region.first, this.#region.second]);
      await (system ? this.#model.writeAt(system, () => backUp(system)) : this.#model.write());
      backUp();
    }
  }

  async #switchTo(to: string): Promise<void> {
    const { scene, authority } = this.#region;
    await this.#region.ask({ to });
    await scene.until(`${to} is the authority`, () => authority() === to);
    await this.#region.level();
    // Let the dwell time pass, and with it the memory of earlier failures.
    await scene.run(failover.dwellMs);
  }

  /** An incident is the loss of a system, not of one member. */
  async #hangMember(system: MemoryBackend): Promise<void> {
    const epoch = this.#region.status()[0]?.epoch;
    system.hangMember();
    await this.#model.write();
    await this.#region.scene.run(1_500);
    must(this.#region.status()[0]?.epoch === epoch, () => "one hung member has caused a failover");
  }

  /** A session never outlives its ephemeral node. */
  async #loseLease(system: MemoryBackend, session: number): Promise<void> {
    const { scene, tree, outcome, clientOf, killLeader } = this.#region;
    const [holder, path] = [await clientOf(session), `${root}/lock`];
    const create = { path, mode: CreateMode.EPHEMERAL, parents: true };
    must((await outcome(holder.write({ create }))) === "", () => "no lock");
    await this.#region.level();
    const how = this.#pick(["watched", "disconnected", "without a leader"]);
    system.setAway(how === "disconnected");
    system.loseLease();
    system.setAway(false);
    if (how === "without a leader") await killLeader();
    const isSafe = (): boolean => tree().stat(path) !== undefined || !tree().session(session);
    await scene.until("the loss is repaired", () => {
      must(isSafe(), () => `session ${session} lives without ${path}, after a loss ${how}`);
      return (tree().stat(path) !== undefined) === system.nodes.has(path);
    });
    const isAlive = tree().session(session) !== undefined;
    this.#counter.count(isAlive ? "node written back" : "session ended");
    await this.#model.write("lock", undefined);
  }

  /** A store that has refused a value gets the authority neither by plan nor in an incident. */
  async #refuse(): Promise<void> {
    const { scene, first, second, authority } = this.#region;
    const lost = this.#authority;
    const standby = lost === first ? second : first;
    const refused = `${root}/refused`;
    await this.#model.write("refused", "old");
    await this.#region.level();
    standby.readOnly.add(refused);
    await this.#model.write("refused", "new");
    await this.#region.level();
    if (lost === undefined || scene.random() < 0.3) await this.#region.ask({ to: standby.name });
    else lost.setAway(true);
    const untilMs = scene.clock.nowMs() + 1_500;
    await scene.until("the authority has had time to change", () => {
      must(
        authority() !== standby.name,
        () => `${standby.name} is the authority without ${refused}`,
      );
      return scene.clock.nowMs() > untilMs;
    });
    lost?.setAway(false);
    standby.readOnly.clear();
    await this.#model.write("refused", undefined);
  }

  /** A backup of any age undoes nothing. */
  async #restore(system: MemoryBackend): Promise<void> {
    await this.#region.level();
    const backups = this.#backups.get(system) ?? [];
    const ahead = backups.filter((it) => this.#aheadOfNote.has(it));
    const taken = this.#pick(ahead.length > 0 ? this.#pick([backups, ahead]) : backups);
    // A copy of only the application's keys has no note either.
    const backup = this.#pick([taken, { ...taken, note: undefined }]);
    if (backup.note === undefined) this.#counter.count("restore without a note");
    system.restore(backup);
    if (this.#region.scene.random() < 0.3) await this.#region.killLeader();
  }

  /** Watchers get each write of the authority's clients, or are told of a gap. */
  async #missWrites(): Promise<void> {
    const { tree, scene } = this.#region;
    const system = this.#authority;
    if (system === undefined) return;
    const [from, path] = [tree().appliedIndex, `${root}/watched`];
    const values = [1, 2, 3].map((count) => `${from}.${count}`);
    system.setAway(true);
    for (const value of values) system.put(path, value);
    const hasHistory = !system.isTree && scene.random() < 0.6;
    if (!hasHistory) system.compact();
    system.setAway(false);
    this.#model.expect(path, values.at(-1));
    await this.#region.level();
    const read = tree().changesSince(from);
    const changes = read.outcome === "continue" ? read.transactions : [];
    const seen = changes
      .flatMap(({ transaction }) => transaction.changes)
      .flatMap((change) => (change.path === path ? textOf(change.data) : []));
    const isTold = tree().authorities.gaps.some(({ index }) => index >= from);
    const isWhole = seen.join() === values.join();
    must(isWhole || isTold, () => `watchers got ${seen.join()} of ${values.join()}, and no notice`);
    must(isWhole || !hasHistory, () => `the history of ${system.name} was not replayed`);
    this.#counter.count(isWhole ? "writes replayed" : "gap reported");
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#region.scene.random() * items.length)] as Item;
  }
}
