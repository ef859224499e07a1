import type * as Source from "../../src/index.ts";
import type {
  Configuration,
  Entry,
  HardState,
  Message,
  NodeId,
  Persist,
  Raft,
} from "../../src/index.ts";
import { bytes, codec, text } from "../support/codec.ts";
import { MemoryDisk } from "../support/memory-disk.ts";
import { entry } from "../support/solo.ts";
import { fingerprint } from "./fingerprint.ts";
import type { Messages } from "./messages.ts";
import type { Scope } from "./scope.ts";

/** Inputs of a member. */
export type Input =
  | { readonly kind: "deliver"; readonly message: number }
  | { readonly kind: "beat" | "campaign" | "command" | "crash" | "loss" | "read" | "write" }
  | { readonly kind: "change"; readonly configuration: Configuration };

/** The part of a member's state that claims refer to. */
export interface Picture {
  readonly role: "follower" | "pre-candidate" | "candidate" | "leader" | "learner";
  readonly term: number;
  readonly vote: NodeId | undefined;
  readonly commitIndex: number;
  readonly configuration: Configuration;
  /** Whether the member lost its log. It cannot vote until it has fully recovered. */
  readonly recovering: boolean;
  /** Number of writes that are not durable. */
  readonly writing: number;
  /** Entries on the disk, from index 1: term and content. */
  readonly log: readonly string[];
  readonly terms: readonly number[];
}

/** Effects of an input on a member. */
export interface Outcome {
  readonly next: number;
  /** Table indexes of the messages sent. */
  readonly sent: readonly number[];
  /** Entries handed to the state machine. */
  readonly applied: readonly { readonly index: number; readonly entry: string }[];
  /** The index of the read that the input has completed. */
  readonly readIndex?: number | undefined;
  /** Set if an invariant in the code was violated. */
  readonly failure: string | undefined;
}

/** Content of a disk. */
interface Image {
  readonly hardState: HardState;
  readonly entries: readonly Entry[];
  readonly recovering: boolean;
  /** Number of starts that had to generate a nonce. */
  readonly life: number;
}

interface State {
  /** Disk content at the member's last start. */
  readonly disk: Image;
  /** Inputs since the member's last start. */
  readonly inputs: readonly Input[];
  readonly picture: Picture;
  readonly outcomes: Map<string, Outcome>;
}

/** A lease expires after only two ticks. Members never campaign on their own. */
const timing = { electionTicks: 1000, electionJitterTicks: 0, heartbeatTicks: 1, leaseTicks: 2 };

/**
 * One command per append, so that prefixes of a log can be in flight separately. A voter may be
 * added no matter how far behind it is, since safety must not depend on its lag.
 */
const limits = { appendBytesMax: 0, promotionEntriesMax: Infinity };

/**
 * The numbered states of one member, and the transitions between them. Each state is computed once,
 * by running the real code from the member's last start, and is cached after that.
 */
export class MemberStates {
  readonly id: NodeId;
  readonly #source: typeof Source;
  readonly #scope: Scope;
  readonly #messages: Messages;
  readonly #states: State[] = [];
  readonly #numbers = new Map<string, number>();

  constructor(source: typeof Source, scope: Scope, messages: Messages, id: NodeId) {
    this.id = id;
    this.#source = source;
    this.#scope = scope;
    this.#messages = messages;
    const { term, logs } = scope.start ?? { term: 0, logs: {} };
    const disk = {
      hardState: { term, vote: undefined, commitIndex: 0 },
      entries: (logs[id] ?? []).map((entryTerm, at) => entry(at + 1, entryTerm)),
      recovering: false,
      life: 0,
    };
    this.#number(disk, [], this.#begin(disk));
  }

  /** Number of states seen so far. */
  get count(): number {
    return this.#states.length;
  }

  picture(state: number): Picture {
    return this.#states[state]!.picture;
  }

  /** Applies an input to a state. The real code runs only if the result is not cached. */
  step(state: number, input: Input, key: string): Outcome {
    const from = this.#states[state]!;
    const known = from.outcomes.get(key);
    if (known !== undefined) return known;
    const outcome = this.#run(state, from, input);
    from.outcomes.set(key, outcome);
    return outcome;
  }

  #run(state: number, from: State, input: Input): Outcome {
    const run = this.#begin(from.disk);
    for (const earlier of from.inputs) this.#do(run, earlier);
    run.forget();
    try {
      if (input.kind === "crash" || input.kind === "loss") {
        const disk = input.kind === "crash" ? run.image() : lose(run.image());
        return { ...run.outcome(), next: this.#number(disk, [], this.#begin(disk)) };
      }
      this.#do(run, input);
    } catch (error) {
      const failure = error instanceof Error ? error.message : String(error);
      return { next: state, sent: [], applied: [], failure };
    }
    const next = this.#number(from.disk, [...from.inputs, input], run);
    const sent = run.sent.filter(matters).map((message) => this.#messages.number(message));
    return { ...run.outcome(), next, sent };
  }

  #begin(disk: Image): Run {
    return new Run(this.#start(disk), this.#scope.slowDisks);
  }

  #start({ hardState, entries, recovering, life }: Image): Stage {
    const disk = new MemoryDisk();
    disk.write({ hardState, reset: undefined, entries });
    const { configuration } = this.#scope;
    const raft = new this.#source.Raft({
      id: this.id,
      log: disk,
      random: () => life / 1000,
      hardState,
      recovering,
      configuration,
      appliedIndex: 0,
      timing,
      limits,
      codec,
    });
    return { raft, disk, life: recovering ? life + 1 : life };
  }

  #do(run: Run, input: Input): void {
    const { raft } = run.stage;
    switch (input.kind) {
      case "deliver": {
        const message = this.#messages.at(input.message);
        // Let the lease expire first. A voter that recently heard from a leader would not respond.
        if (message.type === "vote") run.lapse(timing.leaseTicks);
        raft.step(message);
        break;
      }
      case "beat":
        raft.tick();
        break;
      case "campaign": {
        run.lapse(timing.leaseTicks);
        raft.campaign();
        run.settle();
        run.sent.length = 0;
        // Pre-votes only prevent campaigns. Grant them all, so that any member may campaign.
        const term = raft.status().term + 1;
        for (const from of this.#scope.members) {
          raft.step({ type: "pre-vote-answer", from, to: this.id, term, reject: false });
        }
        break;
      }
      case "command":
        raft.propose([bytes("x")]);
        break;
      case "read":
        raft.readIndex(1);
        break;
      case "change":
        raft.proposeConfiguration(input.configuration);
        break;
      case "write":
        run.write();
        break;
      case "crash":
      case "loss":
        throw new Error("a start begins another run");
    }
    if (this.#scope.subscribers?.includes(this.id) === true) raft.reportClients();
    run.settle();
  }

  #number(disk: Image, inputs: readonly Input[], run: Run): number {
    run.settle();
    const core = (run.stage.raft as unknown as { readonly opened_core: object }).opened_core;
    const { entries, ...rest } = run.image();
    const stored = JSON.stringify([rest, entries.map(describe)]);
    const key = `${fingerprint(core, run.writes, timing.leaseTicks)} ${stored}`;
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    const number = this.#states.length;
    this.#numbers.set(key, number);
    this.#states.push({ disk, inputs, picture: run.picture(), outcomes: new Map() });
    return number;
  }
}

interface Stage {
  readonly raft: Raft;
  readonly disk: MemoryDisk;
  /** Value of `Image.life` for the next start. */
  readonly life: number;
}

/** Removes the log of a damaged disk. Term and vote remain. */
function lose({ hardState, life }: Image): Image {
  return { hardState: { ...hardState, commitIndex: 0 }, entries: [], recovering: true, life };
}

/** A member instance that exists for one step. Its writes complete instantly, or on request. */
class Run {
  readonly stage: Stage;
  /** Writes that are not durable, oldest first. */
  readonly writes: Persist[] = [];
  readonly #slow: boolean;
  readonly sent: Message[] = [];
  readonly #applied: { readonly index: number; readonly entry: string }[] = [];
  #readIndex: number | undefined;

  constructor(stage: Stage, slow: boolean) {
    this.stage = stage;
    this.#slow = slow;
  }

  /** Performs all the work that the member requests. */
  settle(): void {
    const { raft } = this.stage;
    for (let ready = raft.ready(); ready !== undefined; ready = raft.ready()) {
      this.sent.push(...ready.send);
      this.#readIndex ??= ready.reads[0]?.index;
      for (const entry of ready.committed) {
        this.#applied.push({ index: entry.index, entry: describe(entry) });
        raft.applied(entry.index);
      }
      if (ready.persist !== undefined) this.writes.push(ready.persist);
      if (!this.#slow) this.write();
    }
  }

  /** Makes the oldest write durable. */
  write(): void {
    const { raft, disk } = this.stage;
    const oldest = this.writes.shift();
    if (oldest === undefined) return;
    disk.write(oldest);
    raft.persisted(oldest.mark);
    this.sent.push(...oldest.send);
  }

  /** Advances by `ticks` with no incoming messages. Messages sent during that time are lost. */
  lapse(ticks: number): void {
    for (let tick = 0; tick < ticks; tick++) this.stage.raft.tick();
    this.settle();
    this.sent.length = 0;
  }

  forget(): void {
    this.sent.length = 0;
    this.#applied.length = 0;
    this.#readIndex = undefined;
  }

  image(): Image {
    const { disk, raft, life } = this.stage;
    const end = disk.lastIndex() + 1;
    const entries = end > 1 ? disk.entries(1, end, Infinity) : [];
    return { hardState: disk.hardState, entries, recovering: raft.status().recovering, life };
  }

  outcome(): Omit<Outcome, "next"> {
    return {
      sent: [],
      applied: [...this.#applied],
      readIndex: this.#readIndex,
      failure: undefined,
    };
  }

  picture(): Picture {
    const { role, term, vote, commitIndex, configuration, recovering } = this.stage.raft.status();
    const { entries } = this.image();
    const log = entries.map(describe);
    const terms = entries.map((entry) => entry.term);
    const writing = this.writes.length;
    return { role, term, vote, commitIndex, configuration, recovering, writing, log, terms };
  }
}

function describe({ term, kind, data }: Entry): string {
  return `${term} ${kind} ${text(data)}`;
}

/**
 * Whether a message is kept. The rest are treated as lost, because they only speed things up or
 * request something that the explorer does anyway.
 */
function matters(message: Message): boolean {
  if (message.type === "vote-answer") return !message.reject;
  if (message.type === "heartbeat-answer") return message.context > 0;
  return kinds.has(message.type);
}

const kinds: ReadonlySet<Message["type"]> = new Set<Message["type"]>([
  "append",
  "append-answer",
  "heartbeat",
  "vote",
  "timeout-now",
  "recover",
  "recover-answer",
  "read-index",
  "read-index-answer",
  "subscribe",
  "permit",
  "stored",
  "confirm",
  "confirm-answer",
  "read-permit",
]);
