import type { Message, NodeId, SoftState } from "@meridian/consensus";
import type {
  Forward,
  ForwardAnswer,
  LivenessAnswer,
  LivenessReport,
  PeerFrame,
  PeerMessage,
  PeerTransport,
  TracedEntry,
} from "@meridian/transport";
import type { Relays } from "./relays.ts";

/** What a leader tells its members unasked. */
export type LeaderNotice = Pick<LivenessAnswer, "taken" | "digestRound">;

/** An unsolicited response. Receivers use only what is added to it. */
const emptyAnswer: LivenessAnswer = { sentAtMs: 0, ages: [], partitionState: 0, safeIndex: 0 };

const noTraces: readonly TracedEntry[] = [];

interface Draft {
  messages: PeerMessage[];
  forwards: Forward[];
  forwardAnswers: ForwardAnswer[];
  liveness: LivenessReport | undefined;
  livenessAnswer: LivenessAnswer | undefined;
  traces: readonly TracedEntry[];
  paceMs: number | undefined;
  isFar: boolean;
}

/**
 * Collects the messages of a turn, so that each peer gets one frame. An append for several peers of
 * another region is sent to one of them, which relays it to the others.
 */
export class PeerOutbox {
  #drafts = new Map<NodeId, Draft>();
  readonly #relays: Relays;
  #isPressing = false;

  constructor(relays: Relays) {
    this.#relays = relays;
  }

  /**
   * Whether a write depends on one of the buffered messages. Commit index updates alone do not
   * count.
   */
  get isPressing(): boolean {
    return this.#isPressing;
  }

  /** Whether no messages are buffered. */
  get isEmpty(): boolean {
    return this.#drafts.size === 0;
  }

  message(message: Message): void {
    if (message.type !== "append" || message.quiet !== true) this.#isPressing = true;
    this.#draft(message.to).messages.push(message);
  }

  forward(to: NodeId, forward: Forward): void {
    this.#isPressing = true;
    this.#draft(to).forwards.push(forward);
  }

  forwardAnswer(to: NodeId, answer: ForwardAnswer): void {
    this.#draft(to).forwardAnswers.push(answer);
  }

  /** Sends a frame even if there is nothing else to say. See `PeerFrame.paceMs`. */
  pace(to: NodeId, paceMs: number): void {
    const draft = this.#draft(to);
    draft.paceMs = Math.max(draft.paceMs ?? 0, paceMs);
  }

  liveness(to: NodeId, report: LivenessReport): void {
    this.#draft(to).liveness = report;
  }

  livenessAnswer(to: NodeId, answer: LivenessAnswer): void {
    const draft = this.#draft(to);
    draft.livenessAnswer = draft.livenessAnswer ? { ...draft.livenessAnswer, ...answer } : answer;
  }

  /** Sends what cannot wait for a report. If no response is due, sends an otherwise empty one. */
  unasked(to: NodeId, news: LeaderNotice): void {
    const draft = this.#draft(to);
    draft.livenessAnswer = { ...(draft.livenessAnswer ?? emptyAnswer), ...news };
  }

  /** Like `unasked`, for the marks of zones with local strict reads. */
  marks(to: NodeId, marks: NonNullable<LivenessAnswer["marks"]>): void {
    const draft = this.#draft(to);
    const answer = draft.livenessAnswer ?? emptyAnswer;
    draft.livenessAnswer = { ...answer, marks: [...(answer.marks ?? []), ...marks] };
  }

  /** Queues the list of traced entries, which is sent along with the entries themselves. */
  traces(to: NodeId, entries: readonly TracedEntry[]): void {
    const draft = this.#draft(to);
    draft.traces = [...draft.traces, ...entries];
  }

  /** Handles received messages one by one, dropping those with a forged sender. */
  receive(
    from: NodeId,
    messages: readonly PeerMessage[],
    handle: (message: Message) => void,
  ): void {
    for (const message of messages) {
      if (!this.#relays.isGenuine(from, message)) continue;
      this.#handOn(message);
      this.#relays.hear(message);
      handle(message);
    }
  }

  /**
   * Records that frames to a peer were lost. Returns that peer, and the other peers whose messages
   * were in the frames.
   */
  lose(peer: NodeId): readonly NodeId[] {
    return [peer, ...this.#relays.onPeerDown(peer)];
  }

  /** Called when the role, term or leader has changed. */
  restart({ term }: SoftState): void {
    this.#relays.restart(term);
  }

  tick(): void {
    this.#relays.tick();
  }

  /** Sends all buffered messages. */
  flush(peers: PeerTransport): void {
    if (this.#drafts.size === 0) return;
    this.#relays.arrange(this.#drafts, (to) => this.#draft(to));
    // Other regions go first, because their messages take longest to arrive and each frame takes
    // time to send.
    let isFar = true;
    const send = (draft: Draft, to: NodeId): void => {
      if (draft.isFar === isFar && !isEmpty(draft)) peers.send(to, draft satisfies PeerFrame);
    };
    this.#drafts.forEach(send);
    isFar = false;
    this.#drafts.forEach(send);
    // A cleared map's old hash tables would retain the entries until a full garbage collection.
    this.#drafts = new Map();
    this.#isPressing = false;
  }

  #handOn(message: PeerMessage): void {
    if (message.handTo === undefined) return;
    const { handTo: _, ...handed } = message;
    for (const to of this.#relays.neighboursOf(message)) this.message({ ...handed, to });
  }

  #draft(to: NodeId): Draft {
    const known = this.#drafts.get(to);
    if (known !== undefined) return known;
    const draft: Draft = {
      messages: [],
      forwards: [],
      forwardAnswers: [],
      liveness: undefined,
      livenessAnswer: undefined,
      traces: noTraces,
      paceMs: undefined,
      isFar: false,
    };
    this.#drafts.set(to, draft);
    return draft;
  }
}

/** Whether all messages for a peer are relayed through another peer. */
function isEmpty(draft: Draft): boolean {
  const items = draft.messages.length + draft.forwards.length + draft.forwardAnswers.length;
  if (draft.traces.length > 0 || draft.paceMs !== undefined) return false;
  return items === 0 && draft.liveness === undefined && draft.livenessAnswer === undefined;
}
