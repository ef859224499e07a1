import type { TransportClock } from "../clock.ts";
import type { Contact } from "./contact.ts";

/** What makes one healthy way better than another. Among equals, the given order decides. */
export interface Preference {
  /** The caller's region. If given, its members come first, and then the nearer ones. */
  readonly region?: string | undefined;
  /** The node to prefer, normally the leader. */
  readonly node?: string | undefined;
}

/** How long a way that failed ranks behind the others, even if it answers probes. */
const shunnedMs = 5_000;

/**
 * Chooses among the ways to a destination, by what the view knows and by what has failed for its
 * owner. A member that refuses one session or change stream may serve all others.
 */
export class Picker {
  readonly #clock: Pick<TransportClock, "nowMs">;
  readonly #failedAtMs = new Map<Contact, number>();
  #servedAtMs = -Infinity;

  constructor(clock: Pick<TransportClock, "nowMs">) {
    this.#clock = clock;
  }

  failed(contact: Contact): void {
    this.#failedAtMs.set(contact, this.#clock.nowMs());
  }

  served(contact: Contact): void {
    this.#failedAtMs.delete(contact);
    this.#servedAtMs = this.#clock.nowMs();
  }

  /** Whether a way has not served since it failed. */
  hasFailed(contact: Contact): boolean {
    return this.#failedAtMs.has(contact);
  }

  /** Whether a way has failed recently. */
  isShunned(contact: Contact): boolean {
    const atMs = this.#failedAtMs.get(contact);
    return atMs !== undefined && this.#clock.nowMs() - atMs < shunnedMs;
  }

  /** Returns the ways, best first. Of two that have failed, the earlier gets the next chance. */
  ranked(contacts: readonly Contact[], { region, node }: Preference = {}): readonly Contact[] {
    const troubled = contacts.filter((it) => this.isShunned(it) || it.isSuspected);
    const keyed = contacts.map((contact) => {
      const { endpoint, isDetour, suspicion } = contact;
      const isPreferred = endpoint.node === node;
      const failure = this.#failureOf(contact);
      // When a region is lost, its five voters must not be tried one by one.
      const isTainted =
        !isPreferred && troubled.some((it) => it.endpoint.region === endpoint.region);
      const harm = harmOf(contact, failure > 0, isTainted);
      const place = isDetour ? 4 : (endpoint.region === region ? 0 : 2) + Number(!isPreferred);
      const ms = region === undefined ? 0 : (suspicion.roundTripMs ?? Number.MAX_VALUE);
      return { contact, harm: harm + failure, place, ms };
    });
    keyed.sort((a, b) => a.harm - b.harm || a.place - b.place || a.ms - b.ms);
    return keyed.map(({ contact }) => contact);
  }

  /** Falls from a half towards 0. Without probes, a failure counts until some way has served. */
  #failureOf(contact: Contact): number {
    const atMs = this.#failedAtMs.get(contact) ?? -Infinity;
    const counts = this.isShunned(contact) || (atMs > this.#servedAtMs && !contact.isAnswering);
    return counts ? 1 / (2 + this.#clock.nowMs() - atMs) : 0;
  }
}

/**
 * What speaks against a way; 0 if nothing does. An election does not: a member holds its calls
 * until that ends, and the members that still name a leader may be the lost ones.
 */
function harmOf(contact: Contact, hasFailed: boolean, isTainted: boolean): number {
  if (contact.isDetour && !contact.isFit) return 5;
  if (contact.isSuspected || isDeposed(contact)) return 4;
  if (contact.hasRefused || isAstray(contact)) return 3;
  return hasFailed ? 2 : Number(contact.isLagging || (isTainted && !contact.isAnswering));
}

/** Whether a member has lacked a leader for longer than the news of one takes. */
function isAstray(contact: Contact): boolean {
  const { supersededMs, leaderlessMs } = contact;
  return contact.isSilent("overdue", supersededMs) || contact.isSilent("lost", leaderlessMs);
}

/** Whether a new leader is known, and this member has led or fallen silent before it. */
function isDeposed(contact: Contact): boolean {
  const { isBehind, report, endpoint } = contact;
  return isBehind && (report.leader === endpoint.node || contact.isSilent("overdue"));
}

/** Whether a call or stream that has heard nothing for `silentMs` does better at another member. */
export function isSuperseded(contact: Contact, silentMs: number): boolean {
  if (!contact.isSilent("overdue", silentMs)) return false;
  if (isDeposed(contact)) return true;
  if (contact.isSuspected)
    return contact.supersededMs >= 0 && contact.isSilent("suspected", silentMs);
  return contact.isSilent("overdue", contact.supersededMs);
}
