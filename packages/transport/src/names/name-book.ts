/** Resolves a host name to its IP addresses. */
export type LookUp = (host: string) => Promise<readonly string[]>;

/** The dependencies of a `NameBook`. */
export interface NameSources {
  /** The system's resolver. It has few threads, so a name that hangs holds up the others. */
  readonly system: LookUp;
  /** Asks the DNS servers without a thread. It gives what `system` would, or rejects. */
  readonly direct: LookUp;
  readonly nowMs: () => number;
  readonly pause: (ms: number) => Promise<void>;
}

/** What is known of a name. */
export interface Resolution {
  /** The latest addresses that the name had; empty if it never resolved. */
  readonly addresses: readonly string[];
  /** Why the addresses are not confirmed, or "". */
  readonly trouble: string;
}

interface Entry {
  addresses: readonly string[];
  trouble: string;
  answeredAtMs: number;
  /** The system's lookup, until it ends. */
  asking: Promise<void> | undefined;
  /** The result that callers are waiting for. */
  resolving: Promise<Resolution> | undefined;
}

/** How long an answer is reused. */
const freshMs = 500;
/** How long the system's resolver may take before other sources are used. */
const patienceMs = 500;
const entriesMax = 10_000;
const silence = "DNS does not answer";

/**
 * The addresses of host names, for all connections of a process. A name keeps its last addresses
 * while DNS fails, and has at most one lookup in the system's resolver.
 */
export class NameBook {
  readonly #sources: NameSources;
  readonly #entries = new Map<string, Entry>();

  constructor(sources: NameSources) {
    this.#sources = sources;
  }

  /** Never rejects. It waits for a slow DNS only if the name has never resolved. */
  resolve(host: string): Promise<Resolution> {
    const entry = this.#entryOf(host);
    entry.resolving ??= this.#resolve(host, entry).finally(() => {
      entry.resolving = undefined;
    });
    const { addresses, trouble } = entry;
    const isFutile = trouble === silence && addresses.length > 0;
    return isFutile ? Promise.resolve({ addresses, trouble }) : entry.resolving;
  }

  /** Why a name's addresses are unknown or not confirmed, or "". */
  troubleWith(host: string): string {
    return this.#entries.get(host)?.trouble ?? "";
  }

  /** Gives a name that has never resolved an address, to dial while DNS fails. */
  suggest(host: string, address: string): void {
    const entry = this.#entryOf(host);
    if (entry.addresses.length === 0) entry.addresses = [address];
  }

  async #resolve(host: string, entry: Entry): Promise<Resolution> {
    const { system, direct, nowMs, pause } = this.#sources;
    if (nowMs() - entry.answeredAtMs >= freshMs) {
      const take = (addresses: readonly string[]): void => {
        Object.assign(entry, { addresses, trouble: "", answeredAtMs: nowMs() });
      };
      const fail = ({ code }: NodeJS.ErrnoException): void => {
        const trouble = code === "EAI_AGAIN" ? silence : "the host name does not resolve";
        Object.assign(entry, { trouble, answeredAtMs: nowMs() });
      };
      const asking = (entry.asking ??= system(host)
        .then(take, fail)
        .finally(() => (entry.asking = undefined)));
      await Promise.race([asking, pause(patienceMs)]);
      if (entry.asking === asking) {
        entry.trouble = silence;
        // The system's resolver has the last word, also on failure.
        const other = direct(host).then(
          (found) => (entry.asking === asking ? take(found) : undefined),
          () => asking,
        );
        const isKnown = entry.addresses.length > 0;
        await Promise.race([asking, other, ...(isKnown ? [pause(patienceMs)] : [])]);
      }
    }
    return { addresses: entry.addresses, trouble: entry.trouble };
  }

  #entryOf(host: string): Entry {
    const entry = this.#entries.get(host) ?? {
      addresses: [],
      trouble: "",
      answeredAtMs: -Infinity,
      asking: undefined,
      resolving: undefined,
    };
    // The name that was used longest ago is the first in the map.
    this.#entries.delete(host);
    this.#entries.set(host, entry);
    const [oldest = ""] = this.#entries.keys();
    if (this.#entries.size > entriesMax) this.#entries.delete(oldest);
    return entry;
  }
}
