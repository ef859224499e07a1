/** A child of a lock's znode. It has no Stat if that was withheld. */
export interface QueueChild {
  readonly name: string;
  readonly stat?: QueueStat | undefined;
}

/** The fields of a Stat that decide a child's turn. */
interface QueueStat {
  readonly ephemeralOwner: number;
  readonly czxid: number;
  readonly version: number;
  readonly cversion: number;
  readonly fencingToken?: number;
}

/** The marker that precedes the number in the name of a kazoo contender. */
export const kazooMark = "__lock__";

/** What precedes the number of a reader and of a writer in Curator's read/write lock. */
const curatorMarks = { read: "__READ__", write: "__WRIT__" } as const;

/** How the names of the SDK's contenders begin. */
export const contenderPrefixes = {
  exclusive: "",
  read: "read-__READ__",
  write: "write-__WRIT__",
} as const;

/** The ordered subsets of a queue. A contender may stand in several. */
export type Subqueue = "numbered" | "unnumbered" | "writers" | "kazoo" | "curator";

const numberedName = /(?:-\d{10,}|__(?:r?lock|READ|WRIT)__\d{10})$/;
/** A contender of etcd's lock recipe, or the key of a Consul lock. */
const unnumberedName = /^(?:[\da-f]{1,16}|\.lock)$/;
const kazooName = /__r?lock__\d{10}$/;
const curatorName = /^_c_.*(-lock-|-latch-|__READ__|__WRIT__)\d{10}$/;
const rankDigits = 20;

/**
 * The rule by which contenders take turns at a lock or an election, for the SDK and the servers.
 *
 * Apart from `turns`, it reads only the ends of each subqueue and the contender ahead of a place.
 * A tree answers with just those. A list of all children gives the same results.
 */
export class LockQueue<Child extends QueueChild> {
  readonly #subqueues = new Map<Subqueue, { readonly rank: string; readonly child: Child }[]>();

  constructor(children: readonly Child[]) {
    for (const child of children) {
      // A list does not show which znodes are sealed.
      for (const subqueue of subqueuesOf(child, true)) {
        const entries = this.#subqueues.get(subqueue) ?? [];
        entries.push({ rank: rankIn(subqueue, child), child });
        this.#subqueues.set(subqueue, entries);
      }
    }
    for (const entries of this.#subqueues.values())
      entries.sort((a, b) => (a.rank < b.rank ? -1 : 1));
  }

  /** The contender whose turn it is, of any recipe. */
  get holder(): Child | undefined {
    return this.turns()[0];
  }

  /** The numbered contenders whose names have a prefix, in order of arrival. */
  places(namePrefix: string): readonly Child[] {
    return this.#ahead("numbered").filter(({ name }) => name.startsWith(namePrefix));
  }

  /** The contender that a place, or else a newcomer, must wait for. */
  blockerOf(place: Child | undefined, isReader: boolean = false): Child | undefined {
    const nearest = this.#ahead(isReader ? "writers" : "numbered", place).at(-1);
    return nearest ?? this.#ahead("unnumbered", place).at(-1);
  }

  /**
   * What must follow `kazooMark` in a contender's name, so that those ahead sort it by number.
   *
   * Under the usual dash, a contender sorts before all of kazoo's, which take the dash for a minus
   * sign, and before all of Curator's, which compare its leading zeros with their numbers. So later
   * arrivals wait for it. Earlier ones would too, and so it takes their ending instead.
   */
  endingFor(place: Child | undefined, isReader: boolean = false): string {
    if (this.#ahead("kazoo", place).length > 0) return "";
    const ending = curatorName.exec(this.#ahead("curator", place)[0]?.name ?? "")?.[1] ?? "-";
    return ending.startsWith("-") ? ending : curatorMarks[isReader ? "read" : "write"];
  }

  /** Whether a place must be taken anew, under a name that other recipes understand. */
  isMisnamed(place: Child): boolean {
    return /__-\d+$/.test(place.name) && this.endingFor(place) !== "-";
  }

  /** The listed contenders of all recipes, in the order of their turns. */
  turns(): readonly Child[] {
    const others = this.#subqueues.get("unnumbered") ?? [];
    let next = 0;
    const merged = (this.#subqueues.get("numbered") ?? []).flatMap((entry) => {
      const first = next;
      const rank = rankIn("unnumbered", entry.child);
      while ((others[next]?.rank ?? rank) < rank) next += 1;
      return [...others.slice(first, next), entry];
    });
    return [...merged, ...others.slice(next)].map(({ child }) => child);
  }

  #ahead(subqueue: Subqueue, place?: Child): readonly Child[] {
    const entries = this.#subqueues.get(subqueue);
    if (entries === undefined) return [];
    const own = place && rankIn(subqueue, place);
    return entries.filter(({ rank }) => own === undefined || rank < own).map(({ child }) => child);
  }
}

/**
 * The subqueues of a child. Only a znode with an owner contends: `jobs/run-1700000000` may
 * be the path of another lock.
 *
 * A sealed znode stands for one that a backend does not let Meridian read, so its owner is unknown.
 * It contends unless it has had children, which no ephemeral znode of ZooKeeper has.
 */
export function subqueuesOf(child: QueueChild, mayBeSealed: boolean): readonly Subqueue[] {
  const { name, stat } = child;
  const isOwned = (stat?.ephemeralOwner ?? 0) !== 0;
  if (!numberedName.test(name)) return isOwned && unnumberedName.test(name) ? ["unnumbered"] : [];
  if (!isOwned && (!mayBeSealed || (stat?.cversion ?? 0) > 0)) return [];
  const subqueues: Subqueue[] = isWriter(child) ? ["numbered", "writers"] : ["numbered"];
  if (kazooName.test(name)) subqueues.push("kazoo");
  if (curatorName.test(name)) subqueues.push("curator");
  return subqueues;
}

/** A string by which a contender sorts in a subqueue, whether or not it stands there. */
export function rankIn(subqueue: Subqueue, { name, stat }: QueueChild): string {
  if (subqueue !== "unnumbered") return `${padded(arrivalNumber(name))}${name}`;
  // A znode that has come with its zone is older than all others, although its `czxid` is from
  // another log: it has kept its fencing token.
  const { fencingToken = 0, czxid = Number.MAX_SAFE_INTEGER } = stat ?? {};
  const arrival = fencingToken > 0 ? `0${padded(fencingToken)}` : `1${padded(czxid)}`;
  return unnumberedName.test(name) ? `${arrival}${name}` : arrival;
}

/** The sequence number at the end of a contender's name or path. */
export function arrivalNumber(name: string): number {
  return Number(/\d*$/.exec(name.slice(-rankDigits))?.[0]);
}

/**
 * Whether a contender excludes readers, as that of any other kind of lock does. A writer that has
 * set data on its own znode has downgraded to a reader, and keeps its place.
 */
export function isWriter({ name, stat }: QueueChild): boolean {
  if (name.startsWith("write-")) return (stat?.version ?? 0) === 0;
  return !/^read-|__rlock__|__READ__/.test(name);
}

function padded(number: number): string {
  return String(number).padStart(rankDigits, "0");
}
