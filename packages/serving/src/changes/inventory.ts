import {
  expandPrefix,
  isInGroup,
  isWithin,
  type Loss,
  mayHold,
  type Zone,
  ZoneTable,
} from "@meridian/tree";
import type { Encodable, IBookmark, IInventory, IOpenChanges, IWithheld } from "@meridian/wire";
import { recordHiddenBy } from "../access/visibility.ts";
import { isHeldAt } from "../residency.ts";
import { positionOf, type ServingNode } from "../serving-node.ts";
import { isGroupMember } from "../topology.ts";
import type { StreamAccess } from "./stream-access.ts";

/** Approximate size of the journal entries in one frame. */
const lossBytesMax = 64 * 1024;
/** Approximate size of a journal entry without its path and data. */
const entryBytes = 128;

/**
 * Tells a consumer which zones its stream omits. A backup also gets the conflict journal.
 */
export class Inventory {
  readonly #member: ServingNode;
  readonly #access: StreamAccess;
  readonly #open: IOpenChanges;
  /** The zones from which `#roots` was built. */
  #zones: readonly Zone[] | undefined;
  #roots: readonly string[] = [];
  /** The withheld zones and the incarnations last sent to the consumer, as JSON. */
  #told = "[]";
  /** Id of the last journal entry that was sent or skipped. */
  #lastLoss: string | undefined;
  #hasMore = false;
  /** See `tornIn`; as of the last frame. */
  #torn = 0;
  /** See `jumpsIn`; as of the last frame. */
  #jumps = 0;
  /** See `date`; undefined once it was sent. */
  #opened: Encodable<IBookmark> | undefined;

  constructor(member: ServingNode, access: StreamAccess, open: IOpenChanges) {
    this.#open = open;
    this.#member = member;
    this.#access = access;
  }

  /** Whether `next` must be called before any further change is sent. */
  get isDue(): boolean {
    const { tree } = this.#member;
    if (this.#hasMore || this.#zones !== tree.zonesInForce) return true;
    if (!this.#open.takesInventory) return false;
    return this.#torn !== tornIn(tree) || this.#jumps !== jumpsIn(tree);
  }

  /** Takes the bookmark at which a backup's stream opens, for the first inventory. */
  date(opened: Encodable<IBookmark>): void {
    this.#opened = opened;
  }

  /** The omitted zones for the first frame to an application, if there are any. */
  opening(): { readonly inventory: Encodable<IInventory> } | undefined {
    const inventory = this.#open.takesInventory ? undefined : this.#nextOmitted();
    return inventory && { inventory };
  }

  /**
   * The content of the next frame; undefined if the consumer is up to date. `cursor` is the local
   * index up to which it has the changes.
   */
  next(cursor: number): Encodable<IInventory> | undefined {
    if (!this.#open.takesInventory) return this.#nextOmitted();
    const { tree } = this.#member;
    this.#torn = tornIn(tree);
    this.#jumps = jumpsIn(tree);
    const withheld = this.#withResynced(this.#withheld(), cursor);
    const losses = this.#nextLosses();
    const reached = [positionOf(this.#member), ...tree.cursors().values()];
    const own = { origin: tree.cluster, incarnation: tree.incarnation, jumps: tree.jumps };
    // It sends its own even without jumps, so that a restore can tell none from unknown.
    const mirrored = tree.authorities.numberings.all.filter(({ jumps }) => jumps.length > 0);
    const numberings = [own, ...mirrored];
    const incarnations = reached.map(({ incarnation }) => incarnation);
    const told = JSON.stringify([withheld, incarnations, numberings]);
    if (told === this.#told && losses.length === 0) return undefined;
    this.#told = told;
    const opened = this.#opened;
    this.#opened = undefined;
    return { withheld, reached, losses, numberings, opened };
  }

  #nextOmitted(): Encodable<IInventory> | undefined {
    const { tree } = this.#member;
    const withheld = this.#withheld().filter(({ home }) => {
      return !this.#open.ownOnly || (home === "" ? !tree.holding.isGroup : home === tree.cluster);
    });
    const before = this.#told;
    this.#told = JSON.stringify(withheld);
    return this.#told === before ? undefined : { withheld };
  }

  #withheld(): readonly IWithheld[] {
    const { tree } = this.#member;
    const { roots: followed } = this.#access;
    if (this.#zones !== tree.zonesInForce) {
      this.#zones = tree.zonesInForce;
      const below = new ZoneTable(this.#zones).roots(tree.regions).filter((root) => {
        const { prefix } = tree.ownership(root).zone;
        const isRoot = prefix.split("/").length === root.split("/").length && prefix !== "/";
        return isRoot && followed.some((path) => isWithin(root, path));
      });
      this.#roots = [...new Set([...followed, ...below])];
    }
    return this.#roots.flatMap((path) => {
      const cause = this.#causeAt(path);
      return cause === undefined ? [] : this.#entryOf(path, cause);
    });
  }

  /**
   * Adds the ranges that the tree has lacked at any time after an index. The history omits their
   * writes of that time, and their copy does not name the nodes that an eviction has removed.
   */
  #withResynced(withheld: readonly IWithheld[], index: number): readonly IWithheld[] {
    const { tree } = this.#member;
    const { lacks } = tree.ranges;
    const { roots } = this.#access;
    const ranges = lacks.since(index);
    if (ranges.length === 0) return withheld;
    const paths = ranges
      .flatMap(({ prefix }) => expandPrefix(prefix, tree.regions))
      .flatMap((path) => (roots.some((root) => isWithin(path, root)) ? path : []));
    const resynced = [...new Set([...paths, ...this.#roots])].filter((path) => {
      const { cause = "uncopied" } = withheld.find((it) => it.path === path) ?? {};
      return cause === "uncopied" && lacks.originAt(path, false, index) !== undefined;
    });
    const others = withheld.filter(({ path }) => !resynced.includes(path));
    return [...others, ...resynced.map((path) => this.#entryOf(path, "resync"))];
  }

  #entryOf(path: string, cause: string): IWithheld {
    const { cluster: home = "", residency = [] } = this.#member.tree.ownership(path);
    return { path, cause, home, residency };
  }

  #causeAt(path: string): string | undefined {
    const { tree, place } = this.#member;
    const ownership = tree.ownership(path);
    const { cluster: home } = ownership;
    if (isInGroup(ownership.zone) && !tree.holding.has(path)) return "group";
    if (!tree.holding.has(path)) return isEmptyEverywhere(this.#member, home) ? undefined : "tier";
    if (!isHeldAt(place, ownership)) return "residency";
    if (!mayHold(ownership, this.#access.region)) return "caller";
    // An edge serves a stream only if it has copied the followed paths themselves.
    const isBelow = !this.#access.roots.includes(path);
    if (place.tier === "edge" && isBelow && ownership.zone.edge !== undefined) return "edge";
    return this.#uncopiedAt(path, home);
  }

  #uncopiedAt(path: string, home: string | undefined): "uncopied" | undefined {
    const { tree, place } = this.#member;
    if (tree.copies.tornAt(path, false) !== undefined) return "uncopied";
    if (home === undefined || home === place.cluster) return undefined;
    const exists = tree.isGroup(home) || tree.regions.includes(home);
    if (!exists) return undefined;
    const cursor = tree.cursors().get(home);
    // Index 0 means that the zone table requires a new snapshot from the home cluster.
    if (cursor === undefined || cursor.index === 0) return "uncopied";
    // No reader can resume while such a snapshot is only partially received.
    return tree.outcomeAt(new Map([[home, cursor]])) === "continue" ? undefined : "uncopied";
  }

  #nextLosses(): readonly Loss[] {
    const { tree } = this.#member;
    const all = [...tree.losses()];
    const losses: Loss[] = [];
    let bytes = 0;
    // If the journal has dropped the last entry sent, all remaining entries are newer or are
    // resent.
    for (const loss of all.slice(all.findLastIndex(({ id }) => id === this.#lastLoss) + 1)) {
      if (bytes >= lossBytesMax) break;
      this.#lastLoss = loss.id;
      if (!this.#access.roots.some((root) => isWithin(loss.path, root))) continue;
      if (recordHiddenBy(tree, this.#access, loss) !== undefined) continue;
      losses.push(loss);
      bytes += entryBytes + loss.path.length + loss.data.byteLength;
    }
    this.#hasMore = bytes >= lossBytesMax;
    return losses;
  }
}

/** The number of shares and ranges that copies have currently torn. */
function tornIn({ copies, ranges }: ServingNode["tree"]): number {
  return [...copies.all.values()].reduce(
    (sum, { torn }) => sum + torn.length,
    ranges.lacks.all.length,
  );
}

/** The number of jumps that a tree knows, of all clusters. It only grows. */
function jumpsIn({ jumps, authorities }: ServingNode["tree"]): number {
  return authorities.numberings.all.reduce((sum, it) => sum + it.jumps.length, jumps.length);
}

/** Without a regional cluster, an eventual zone, which has no home, has no data anywhere. */
function isEmptyEverywhere({ tree, topology }: ServingNode, home: string | undefined): boolean {
  return home === undefined && tree.regions.length === 0 && topology?.every(isGroupMember) === true;
}
