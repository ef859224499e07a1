import type { ReadConsistency } from "@meridian/routing";
import { hasCode, MeridianError, unlessMissing } from "@meridian/wire";
import { joinPath } from "@meridian/zones";
import { childrenDraft, existsDraft, getDraft } from "../../operations/draft.ts";
import type { DraftRequest } from "../../operations/request.ts";
import {
  type Answer,
  type ChildList,
  childPage,
  existence,
  nodeValue,
} from "../../operations/result.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { untilDone } from "../waiting/retry.ts";
import { SubtreeCoverage } from "./subtree-coverage.ts";
import { SubtreeTable } from "./subtree-table.ts";

/** Maximum number of children per page. */
const pageMax = 1_000;
/** Maximum number of concurrent reads. */
const readersMax = 8;

/** The subtree to load, and its limits. */
export interface LoadOptions {
  readonly path: string;
  readonly consistency: Exclude<ReadConsistency, "quorum">;
  readonly nodesMax: number;
  readonly bytesMax: number;
  readonly signal: AbortSignal;
}

/** A subtree that was read node by node while it continued to change. */
export interface Loaded {
  readonly table: SubtreeTable;
  readonly coverage: SubtreeCoverage;
  /** Time on the runtime clock at which everything in the table was known to be current. */
  readonly asOfMs: number;
}

/** Reads a whole subtree, and retries after temporary errors. */
export class SubtreeLoader {
  readonly #context: RecipeContext;
  readonly #options: LoadOptions;
  readonly #table = new SubtreeTable();
  readonly #coverage: SubtreeCoverage;
  readonly #directories: string[] = [];
  #asOfMs = Infinity;

  constructor(context: RecipeContext, options: LoadOptions) {
    this.#context = context;
    this.#options = options;
    this.#coverage = new SubtreeCoverage(options.path);
  }

  /**
   * Reads the subtree at a state no older than the client's token.
   * @throws {MeridianError} TOO_LARGE if the subtree exceeds the limits; any error that a read
   * returns; the signal's abort reason.
   */
  async load(): Promise<Loaded> {
    await this.#loadRoot(this.#options.path);
    await this.#loadDirectories();
    return { table: this.#table, coverage: this.#coverage, asOfMs: this.#asOfMs };
  }

  async #loadRoot(path: string): Promise<void> {
    for (;;) {
      const { exists, receipt } = existence(await this.#read(path, () => existsDraft(path)));
      if (!exists) {
        this.#coverage.noteRoot(receipt.position, path);
        return;
      }
      try {
        const root = nodeValue(await this.#read(path, () => getDraft(path)));
        this.#table.put(path, root.data, root.stat);
        this.#coverage.noteRoot(root.receipt.position, path);
        if (root.stat.numChildren > 0) this.#directories.push(path);
        return;
      } catch (error) {
        if (!hasCode(error, "NO_NODE")) throw error;
      }
    }
  }

  async #loadDirectories(): Promise<void> {
    const open = new Set<Promise<void>>();
    for (;;) {
      for (let path = this.#directories.pop(); path !== undefined; path = this.#next(open)) {
        const reading = this.#loadDirectory(path).finally(() => open.delete(reading));
        reading.catch(() => undefined); // The race below reports the first error.
        open.add(reading);
      }
      if (open.size === 0) return;
      await Promise.race(open);
    }
  }

  #next(open: ReadonlySet<Promise<void>>): string | undefined {
    return open.size < readersMax ? this.#directories.pop() : undefined;
  }

  async #loadDirectory(path: string): Promise<void> {
    for (let after = ""; ;) {
      const page = await this.#readPage(path, after);
      // The node was deleted in the meantime, and the watch will report it.
      if (page === undefined) return;
      for (const child of page.children) {
        if (child.stat === undefined) continue;
        const own = joinPath(path, child.name);
        if (child.data?.byteLength !== child.stat.dataLength) throw hidden(own);
        if (child.withheld === "MOVED") {
          await this.#loadRoot(own);
          continue;
        }
        this.#table.put(own, child.data, child.stat);
        if (child.stat.numChildren > 0) this.#directories.push(own);
      }
      const last = page.more ? page.names.at(-1) : undefined;
      this.#coverage.notePage(path, last, page.receipt.position);
      this.#assertBounds();
      if (last !== undefined) {
        after = last;
        continue;
      }
      const node = this.#table.get(path);
      // The Stat's child count must match the list of children that was read.
      if (node !== undefined && node.stat.czxid === page.stat.czxid) {
        this.#table.put(path, node.data, { ...page.stat, ...ownPart(node.stat) });
      }
      return;
    }
  }

  async #readPage(path: string, after: string): Promise<ChildList | undefined> {
    const page = { withStats: true, withData: true, limit: pageMax, after };
    const answer = await this.#read(path, () => childrenDraft(path, page)).catch(unlessMissing);
    return answer && childPage(answer, true);
  }

  async #read(path: string, draft: () => DraftRequest): Promise<Answer> {
    const { router, runtime } = this.#context;
    const { consistency: asked, signal } = this.#options;
    const isUnordered = asked === "strict" && router.policyOf(path).consistency === "eventual";
    const consistency = isUnordered ? "regional" : asked;
    return await untilDone(this.#context, signal, async () => {
      const sentAtMs = runtime.nowMs();
      const reading = { path, consistency, maxStalenessMs: undefined, signal, draft };
      const answer = await router.read(reading);
      this.#asOfMs = Math.min(this.#asOfMs, sentAtMs - answer.response.stalenessMs);
      return answer;
    });
  }

  #assertBounds(): void {
    const { path, nodesMax, bytesMax } = this.#options;
    assertBounds(path, this.#table, nodesMax, bytesMax);
  }
}

/**
 * Checks the size of a table.
 * @throws {MeridianError} TOO_LARGE when a table exceeds the limits.
 */
export function assertBounds(
  path: string,
  table: SubtreeTable,
  nodesMax: number,
  bytesMax: number,
): void {
  if (table.size <= nodesMax && table.bytes <= bytesMax) return;
  const found = `${table.size} znodes and about ${table.bytes} bytes`;
  const message =
    `${path} has ${found}; ` + `the cache limit is ${nodesMax} znodes and ${bytesMax} bytes`;
  throw new MeridianError("TOO_LARGE", message);
}

/** Returns the Stat fields that describe the node itself rather than its children. */
function ownPart(stat: {
  readonly mzxid: number;
  readonly mtimeMs: number;
  readonly version: number;
  readonly dataLength: number;
}): object {
  const { mzxid, mtimeMs, version, dataLength } = stat;
  return { mzxid, mtimeMs, version, dataLength };
}

function hidden(path: string): MeridianError {
  const cause = `the access control list of ${path} does not permit reading it`;
  return new MeridianError("PERMISSION_DENIED", `${cause}; cache a path without such znodes`);
}
