import type { Configuration, NodeId, VoterGroup } from "@meridian/consensus";
import {
  configurationCodec,
  type Fork,
  forkOf,
  type RecentLeader,
  type Replica,
  withFork,
} from "@meridian/replica";
import { type Clock, type Log } from "@meridian/serving";
import type { Storage } from "@meridian/storage";
import { saysSuperseded } from "@meridian/transport";
import {
  type Encodable,
  type IForcePromoteRequest,
  type IForcePromoteResponse,
  type ILogPoint,
  type IRefoundRequest,
  type IRefoundResponse,
  MeridianError,
  termOfNewEra,
} from "@meridian/wire";
import type { IncarnationChange } from "./newer-incarnation.ts";

/** Options for `ForcedPromotion`. */
export interface ForcedPromotionOptions {
  readonly place: { readonly node: NodeId; readonly region: string };
  readonly incarnation: number;
  readonly storage: Storage;
  readonly replica: Replica;
  readonly leader: RecentLeader;
  readonly regionOf: (node: NodeId) => string | undefined;
  readonly clock: Clock;
  readonly log: Log;
  /** Stops this member, which then restarts in the new incarnation. */
  readonly onChange: (change: IncarnationChange) => void;
}

/** A voter's log and snapshot positions, which determine whether it can join the promotion. */
interface Offer {
  readonly node: NodeId;
  readonly last: ILogPoint;
  readonly snapshot: ILogPoint;
  readonly term: number;
}

/**
 * Least gap between the highest known term and the new incarnation's first term. Survivors of the
 * abandoned incarnation could hold elections for years without reaching it, so an index and term
 * identify one entry across all histories.
 */
const termLead = 2 ** 30;
/** Delay before the member stops, so that pending responses can be sent. */
const answerMs = 100;
const none: ILogPoint = { index: 0, term: 0 };

/**
 * Promotes one voter group to a new incarnation of the cluster, at an operator's request, when the
 * other groups are lost. First the group's voters are polled, and a majority must be eligible. Each
 * then persists the new configuration and restarts with it, and they elect a leader. Retrying the
 * request completes an interrupted promotion.
 */
export class ForcedPromotion {
  readonly #options: ForcedPromotionOptions;
  #begun = false;

  constructor(options: ForcedPromotionOptions) {
    this.#options = options;
  }

  /**
   * Promotes this member's voter group.
   * @throws {MeridianError} BAD_ARGUMENTS; REGION_UNAVAILABLE when too few voters can take part.
   */
  async promote(request: IForcePromoteRequest): Promise<Encodable<IForcePromoteResponse>> {
    const { replica, storage, place, log } = this.#options;
    const forced = storage.member.forced?.configuration;
    const configuration = forced ?? replica.configuration;
    const group = this.#groupFor(request, configuration, forced !== undefined);
    // A promotion that is durable here but not yet in the log may not have reached the other
    // voters.
    const from = this.#options.incarnation - (forced === undefined ? 0 : 1);
    const offers = await this.#offers(group, from);
    const able = compatible(offers.able);
    const [ahead] = offers.begun;
    if (ahead !== undefined && forced === undefined) {
      throw refused(
        `${ahead} has already started a new incarnation: ` +
          "repeat the request on that node so that the other voters join it",
      );
    }
    const count = able.length + offers.begun.length;
    if (count * 2 <= group.voters.length) throw tooFew(group, count, offers.reasons);
    const firstTerm = this.#firstTermAfter(Math.max(...able.map(({ term }) => term)));
    const next = forced ?? alone(configuration, group, this.#fork(from, firstTerm));
    const order = {
      begin: true,
      term: forkOf(next)?.firstTerm ?? firstTerm,
      configuration: configurationCodec.encode(next),
      floor: extreme(
        able.map(({ last }) => last),
        isBefore,
      ),
      ceiling: newestSnapshot(able),
    };
    const others = able.map(({ node }) => node).filter((node) => node !== place.node);
    const begun = await this.#order(others, from, order);
    const members = [place.node, ...offers.begun, ...begun];
    if (members.length * 2 <= group.voters.length) {
      throw tooFew(group, members.length, offers.reasons);
    }
    log.warn({ incarnation: from + 1, members }, "an operator started a new incarnation");
    if (forced === undefined) this.#begin(next);
    return { incarnation: from + 1, members };
  }

  /** Handles a request from the voter that coordinates a promotion. */
  answer(from: NodeId, request: IRefoundRequest): Encodable<IRefoundResponse> {
    const offer = this.#offer();
    const refusal = this.#refusal(request, offer);
    if (refusal === "" && request.begin) {
      this.#options.log.warn({ by: from }, "an operator started a new incarnation");
      this.#begin(configurationCodec.decode(request.configuration));
    }
    return { ...offer, refusal };
  }

  #firstTermAfter(term: number): number {
    return termOfNewEra(term + termLead, this.#options.clock.wallMs());
  }

  #groupFor(
    { region, acceptLoss }: IForcePromoteRequest,
    configuration: Configuration,
    isRepeated: boolean,
  ): VoterGroup {
    const { place, regionOf } = this.#options;
    if (!acceptLoss) throw refused("the request must confirm that acknowledged writes may be lost");
    if (region !== place.region) throw refused(`${place.node} is in ${place.region}`);
    const group = configuration.groups.find(({ voters }) => voters.includes(place.node));
    if (group === undefined) throw refused(`${place.node} is not a voter`);
    if (configuration.witnesses.includes(place.node)) throw refused("witnesses have no tree");
    const strays = group.voters.filter((voter) => (regionOf(voter) ?? region) !== region);
    if (strays.length > 0)
      throw refused(`the site has voters in other regions: ${strays.join(", ")}`);
    if (configuration.groups.length < 2 && !isRepeated) {
      throw refused(
        "the cluster has only one site, " +
          "whose majority can elect a leader without a forced promotion",
      );
    }
    const leader = this.#options.leader.node;
    if (leader !== undefined)
      throw refused(`${leader} is the leader, so a forced promotion is not needed`);
    return group;
  }

  async #offers(
    { voters }: VoterGroup,
    from: number,
  ): Promise<{
    readonly able: readonly Offer[];
    /** Voters that have already switched to the new incarnation. */
    readonly begun: readonly NodeId[];
    readonly reasons: readonly string[];
  }> {
    const begun: NodeId[] = [];
    const { replica, place } = this.#options;
    const reasons: string[] = [];
    const able: Offer[] = [{ node: place.node, ...this.#offer() }];
    const question = { begin: false, term: 0, configuration: new Uint8Array(0) };
    const asked = voters.filter((voter) => voter !== place.node);
    await Promise.all(
      asked.map(async (node) => {
        try {
          const answer = await replica.peers.refound(node, from, question);
          const { refusal, last, snapshot, term } = answer;
          if (refusal === "")
            able.push({ node, last: last ?? none, snapshot: snapshot ?? none, term });
          else reasons.push(`${node}: ${refusal}`);
        } catch (error) {
          if (saysSuperseded(error as Error)) begun.push(node);
          else reasons.push(`${node}: ${(error as Error).message}`);
        }
      }),
    );
    return { able, begun, reasons };
  }

  /** Asks the other voters to start the new incarnation, and returns those that accept. */
  async #order(
    others: readonly NodeId[],
    from: number,
    order: Encodable<Omit<IRefoundRequest, "hello">>,
  ): Promise<readonly NodeId[]> {
    const { replica } = this.#options;
    const begun = others.map(async (node) => {
      const { refusal } = await replica.peers.refound(node, from, order);
      return refusal === "" ? [node] : [];
    });
    const settled = await Promise.allSettled(begun);
    return settled.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
  }

  #offer(): Omit<Offer, "node"> {
    const { log } = this.#options.storage;
    const index = log.lastIndex();
    const { index: taken = 0, term = 0 } = log.snapshot() ?? {};
    return {
      last: { index, term: log.term(index) ?? 0 },
      snapshot: { index: taken, term },
      term: this.#options.replica.soft.term,
    };
  }

  /** Returns the reason this member cannot take part, or an empty string if it can. */
  #refusal(request: IRefoundRequest, offer: Omit<Offer, "node">): string {
    const { storage, place } = this.#options;
    const leader = this.#options.leader.node;
    if (leader !== undefined) return `it is following the leader ${leader}`;
    if (!storage.member.admitted || storage.member.recovering) return "it cannot vote yet";
    if (this.#begun) return "it is already starting a new incarnation";
    if (!request.begin) return "";
    const { groups, witnesses } = configurationCodec.decode(request.configuration);
    const isMember = groups.some(({ voters }) => voters.includes(place.node));
    if (!isMember || witnesses.length > 0) return "it is not in that site";
    if (isBefore(request.floor ?? none, offer.snapshot)) return "its snapshot is too new";
    if (isBefore(offer.last, request.ceiling ?? none)) return "its log is too short";
    return "";
  }

  #begin(configuration: Configuration): void {
    if (this.#begun) return;
    this.#begun = true;
    const { clock, onChange, incarnation } = this.#options;
    clock.after(answerMs, () => {
      onChange({ kind: "promoted", incarnation: incarnation + 1, configuration });
    });
  }

  /** The fork, as far as it is currently known. The first leader completes it. */
  #fork(incarnation: number, firstTerm: number): Fork {
    const { replica, storage } = this.#options;
    const { appliedIndex: index } = replica.tree;
    const term = storage.log.term(index);
    const applied = term === undefined ? undefined : { index, term };
    return { incarnation, firstTerm, applied, last: undefined, terms: [] };
  }
}

/** A configuration that contains only this voter group. */
function alone(
  configuration: Configuration,
  { name, voters }: VoterGroup,
  fork: Fork,
): Configuration {
  const { heldBy: _, ...rest } = configuration;
  const only = {
    ...rest,
    groups: [{ name, voters, weight: 1 }],
    learners: [],
    witnesses: [],
    outgoingGroups: [],
    autoLeave: false,
  };
  return withFork(only, fork);
}

/**
 * Returns the voters whose logs reach the newest snapshot, so that any of them could lead. A
 * snapshot cannot be rolled back. Voters further behind join later with empty state.
 */
function compatible(offers: readonly Offer[]): readonly Offer[] {
  const ceiling = newestSnapshot(offers);
  return offers.filter(({ last }) => !isBefore(last, ceiling));
}

function newestSnapshot(offers: readonly Offer[]): ILogPoint {
  return extreme(
    offers.map(({ snapshot }) => snapshot),
    (a, b) => isBefore(b, a),
  );
}

/** Returns the log position that comes first in the given order. */
function extreme(
  points: readonly ILogPoint[],
  precedes: (a: ILogPoint, b: ILogPoint) => boolean,
): ILogPoint {
  return points.reduce((best, point) => (precedes(point, best) ? point : best));
}

/** Whether log position `a` is less up to date than `b`, by the comparison used in elections. */
function isBefore(a: ILogPoint, b: ILogPoint): boolean {
  return a.term < b.term || (a.term === b.term && a.index < b.index);
}

function refused(why: string): MeridianError {
  return new MeridianError("BAD_ARGUMENTS", `cannot start a new incarnation: ${why}`);
}

function tooFew(
  { name, voters }: VoterGroup,
  count: number,
  reasons: readonly string[],
): MeridianError {
  const why = reasons.length === 0 ? "" : ` (${reasons.join("; ")})`;
  const message =
    `cannot start a new incarnation: ${count} of the ${voters.length} voters of ` +
    `site ${name} can take part, but a majority is required${why}`;
  return new MeridianError("REGION_UNAVAILABLE", message);
}
