import type { Stat } from "@meridian/client";
import type { CheckedClient } from "./checked-client.ts";
import type { CheckTally } from "./tally.ts";

/** Maximum number of children listed in one step of the walk. */
const childrenMax = 50;
/** Maximum size of a value that the check reads. */
const bytesMax = 64 * 1024;
const deadlineMs = 5_000;

/**
 * Stat fields that may differ by region. In an eventual zone, each region counts changes to a
 * node's children in the order in which it receives them.
 */
const regional: ReadonlySet<string> = new Set(["cversion", "pzxid"]);

/** A node as read from its owner or from a region. */
interface Copy {
  readonly data: Uint8Array;
  readonly stat: Stat;
  /** The server that responded. */
  readonly node: string;
}

/** A node whose copy in a region differs from the owner's. */
interface Difference {
  readonly original: Copy;
  readonly copy: Copy | undefined;
  /** Names of the Stat fields that differ, or "data". */
  readonly fields: readonly string[];
}

/**
 * Walks the tree at random and compares each node's data and Stat between its owner and a region.
 * In eventual zones, another region serves as the owner.
 */
export class MirrorCheck {
  readonly #tally: CheckTally;
  readonly #random: () => number;
  #at = "/";

  constructor(tally: CheckTally, random: () => number) {
    this.#tally = tally;
    this.#random = random;
  }

  /** Advances the walk by one step and compares that node. Rejects if an operation fails. */
  async look(owner: CheckedClient, region: CheckedClient): Promise<void> {
    const path = await this.#next(owner);
    if (path === undefined) return;
    const first = await compare(owner, region, path);
    if (first === "equal") return this.#tally.note("mirrors");
    // The node may have been changed, deleted or moved to another home in the meantime.
    const second = typeof first === "string" ? first : await compare(owner, region, path);
    if (typeof second === "string") return;
    const { original, copy, fields } = second;
    const text = `${region.region} and ${owner.region} differ in ${fields.join(", ")} of ${path}`;
    const evidence = { path, owner: original.stat, copy: copy?.stat ?? "no such node" };
    this.#tally.note("mirrors", { region: region.region, text, evidence });
  }

  /**
   * Returns the next path of the walk, which restarts after reaching a leaf. Returns undefined if
   * the node is missing or too large.
   */
  async #next(owner: CheckedClient): Promise<string | undefined> {
    const at = this.#at;
    this.#at = "/";
    const child = (await this.#child(owner, at)) ?? (await this.#child(owner, "/"));
    if (child !== undefined) this.#at = child.path;
    return child === undefined || child.bytes > bytesMax ? undefined : child.path;
  }

  async #child(
    owner: CheckedClient,
    at: string,
  ): Promise<{ readonly path: string; readonly bytes: number } | undefined> {
    const options = { withStats: true, limit: childrenMax, deadlineMs };
    const { children } = await newest((consistency) =>
      owner.children(at, { ...options, consistency }),
    );
    const child = children[Math.floor(this.#random() * children.length)];
    if (child === undefined) return undefined;
    const path = `${at === "/" ? "" : at}/${child.name}`;
    return { path, bytes: child.stat?.dataLength ?? 0 };
  }
}

/**
 * Reads a node from its owner, then from a region that has caught up with that read, then from the
 * owner again. If the owner's node is unchanged, both copies must match.
 */
async function compare(
  owner: CheckedClient,
  region: CheckedClient,
  path: string,
): Promise<"equal" | "changed" | "no mirror" | Difference> {
  let isShared = false;
  const original = await newest((consistency) => {
    isShared = consistency === "regional";
    return read(owner, path, { consistency });
  });
  if (original === undefined) return "changed";
  const copy = await read(region, path, { consistency: "regional", after: owner.token });
  if (copy === "provisional" || original === "provisional") return "changed";
  const fields = differences(original, copy).filter((name) => !isShared || !regional.has(name));
  if (fields.length === 0) return copy?.node === original.node ? "no mirror" : "equal";
  const again = await newest((consistency) =>
    read(owner, path, { consistency, after: region.token }),
  );
  const isSame = typeof again === "object" && differences(original, again).length === 0;
  return isSame ? { original, copy, fields } : "changed";
}

/** The names of the fields in which a copy differs. */
function differences(original: Copy, copy: Copy | undefined): readonly string[] {
  if (copy === undefined) return ["existence"];
  const textOf = ({ stat }: Copy, name: string): string => {
    const value = stat[name as keyof Stat];
    return JSON.stringify(
      Array.isArray(value) ? value.map((each) => JSON.stringify(each)).sort() : value,
    );
  };
  const fields = Object.keys(original.stat).filter(
    (name) => textOf(original, name) !== textOf(copy, name),
  );
  return Buffer.compare(original.data, copy.data) === 0 ? fields : ["data", ...fields];
}

/** Reads with strict consistency, falling back to a regional read in an eventual zone. */
async function newest<T>(ask: (consistency: "strict" | "regional") => Promise<T>): Promise<T> {
  try {
    return await ask("strict");
  } catch (error) {
    if (codeOf(error) !== "UNSUPPORTED") throw error;
    return await ask("regional");
  }
}

async function read(
  client: CheckedClient,
  path: string,
  options: Parameters<CheckedClient["get"]>[1],
): Promise<Copy | "provisional" | undefined> {
  try {
    const { data, stat, receipt } = await client.get(path, { ...options, deadlineMs });
    return receipt.provisional ? "provisional" : { data, stat, node: receipt.servedBy.node };
  } catch (error) {
    if (codeOf(error) === "NO_NODE") return undefined;
    throw error;
  }
}

function codeOf(error: unknown): unknown {
  return (error as { readonly code?: unknown }).code;
}
