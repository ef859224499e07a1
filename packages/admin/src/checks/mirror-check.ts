import type { CheckedClient } from "./checked-client.ts";
import type { Tally } from "./tally.ts";

/** Maximum children listed in one step of the walk. */
const childrenMax = 50;
/** Larger values are not read. */
const bytesMax = 64 * 1024;
const deadlineMs = 5_000;

/** The state of a node, read from its owner or from a mirror. */
interface Original {
  readonly path: string;
  readonly mzxid: number;
  readonly version: number;
  readonly data: Uint8Array;
  /** Whether the node is in an eventual zone. */
  readonly isShared: boolean;
}

/**
 * Walks at random through the tree and compares nodes of the owner with the copies of a region. The
 * region is given the owner's token, so its copy has to be at least as new.
 */
export class MirrorCheck {
  readonly #tally: Tally;
  readonly #random: () => number;
  #at = "/";

  constructor(tally: Tally, random: () => number) {
    this.#tally = tally;
    this.#random = random;
  }

  /** One step of the walk, and one comparison. Rejects when an operation fails. */
  async look(owner: CheckedClient, region: CheckedClient): Promise<void> {
    const path = await this.#next(owner);
    if (path === undefined) return;
    const first = await compare(owner, region, path);
    if (first === "equal") return this.#tally.note("mirrors");
    // The node may have been changed, deleted or given another home meanwhile.
    const second = first === "gone" ? first : await compare(owner, region, path);
    if (typeof second === "string") return;
    const { original, copy } = second;
    const text = `${region.region} holds another value of ${path} than its owner`;
    const facts = ({ mzxid, version, data }: Original) => ({ mzxid, version, bytes: data.length });
    const found = copy === undefined ? "no such node" : facts(copy);
    const evidence = { path, owner: facts(original), copy: found };
    this.#tally.note("mirrors", { region: region.region, text, evidence });
  }

  /** Next path of the walk, which restarts after a leaf. Undefined if none or too large. */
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
    const { children } = await owner.children(at, { ...options, consistency: "strict" });
    const child = children[Math.floor(this.#random() * children.length)];
    if (child === undefined) return undefined;
    const path = `${at === "/" ? "" : at}/${child.name}`;
    return { path, bytes: child.stat?.dataLength ?? 0 };
  }
}

/** Reads a node at its owner, then in a region, which is given the owner's token. */
async function compare(
  owner: CheckedClient,
  region: CheckedClient,
  path: string,
): Promise<
  "equal" | "gone" | { readonly original: Original; readonly copy: Original | undefined }
> {
  const original = await read(owner, path, { consistency: "strict" });
  // In an eventual zone every region has its own history, so the copies are not comparable.
  if (original === undefined || original.isShared) return "gone";
  const copy = await read(region, path, { consistency: "regional", after: owner.token });
  return copy !== undefined && isEqualOrNewer(copy, original) ? "equal" : { original, copy };
}

function isEqualOrNewer(copy: Original, original: Original): boolean {
  if (copy.mzxid !== original.mzxid) return copy.mzxid > original.mzxid;
  return copy.version === original.version && Buffer.compare(copy.data, original.data) === 0;
}

async function read(
  client: CheckedClient,
  path: string,
  options: Parameters<CheckedClient["get"]>[1],
): Promise<Original | undefined> {
  try {
    const { data, stat } = await client.get(path, { ...options, deadlineMs });
    const { mzxid, version, origin } = stat;
    return { path, data, mzxid, version, isShared: origin !== "" };
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === "NO_NODE") return undefined;
    throw error;
  }
}
