import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { InputError, replaceFile } from "@meridian/input";
import { type DenyList, type Holder, identityUri } from "@meridian/transport";
import {
  parseRevocations,
  revocationsPath,
  serialTarget,
  type Stat,
  type Tree,
} from "@meridian/tree";
import * as z from "zod";

import type { Log } from "../observability/log.ts";

/** The write that produced a version of the deny list. */
type Write = Pick<Stat, "mzxid" | "mtimeMs">;

/**
 * The newest deny list that a node has seen. A copy in the data directory is used after a restart
 * until the tree has caught up, and on witnesses, which have no tree.
 */
export class RevokedCertificates implements DenyList {
  readonly #file: string | undefined;
  readonly #log: Pick<Log, "info" | "error">;
  readonly #listeners = new Set<() => void>();
  #targets: ReadonlySet<string> = new Set();
  #seen: Write | undefined;

  /** @throws {InputError} if the copy in the directory `data` is corrupt. */
  constructor(data: string | undefined, log: Pick<Log, "info" | "error">) {
    this.#file = data === undefined ? undefined : join(data, "revocations.json");
    this.#log = log;
    if (this.#file !== undefined && existsSync(this.#file)) this.#load(this.#file);
  }

  has({ serial, identity }: Holder): boolean {
    if (this.#targets.size === 0) return false;
    if (identity !== undefined && this.#targets.has(identityUri(identity))) return true;
    return this.#targets.has(serialTarget(serial) ?? "");
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Applies the deny list of a tree, if it has one. */
  takeFrom(tree: Tree | undefined): void {
    const node = tree?.get(revocationsPath);
    if (node !== undefined) this.take(node.data, node.stat);
  }

  /**
   * Applies the contents of the deny list's znode, unless this or a later write was already
   * applied.
   */
  take(data: Uint8Array, { mzxid, mtimeMs }: Write): void {
    const seen = this.#seen;
    // Either number alone may decrease: the zxid when the tables change owner, and the time when a
    // clock is set back. A new revocation must take effect in both cases.
    if (seen !== undefined && mzxid <= seen.mzxid && mtimeMs <= seen.mtimeMs) return;
    this.#seen = { mzxid, mtimeMs };
    const list = parseRevocations(data);
    if (typeof list === "string") {
      return this.#log.error(
        { error: list },
        "failed to read the revocation list; keeping the previous one",
      );
    }
    const targets = list.map(({ target }) => target);
    this.#targets = new Set(targets);
    for (const listener of this.#listeners) listener();
    this.#store({ mzxid, mtimeMs, targets });
    this.#log.info({ revoked: list.length }, "updated the revocation list");
  }

  #load(file: string): void {
    try {
      const { targets, ...write } = storedCopy.parse(JSON.parse(readFileSync(file, "utf8")));
      this.#targets = new Set(targets);
      this.#seen = write;
    } catch (error) {
      const cause = error instanceof z.ZodError ? "the file is corrupt" : String(error);
      const remedy = "delete it so that the node fetches the list again";
      throw new InputError(`cannot read ${file}: ${cause}; ${remedy}`);
    }
  }

  #store(copy: z.infer<typeof storedCopy>): void {
    if (this.#file === undefined) return;
    try {
      replaceFile(this.#file, JSON.stringify(copy), 0o600);
    } catch (error) {
      this.#log.error(
        { error: String(error) },
        "the revocation list is in effect but could not be saved to disk",
      );
    }
  }
}

const storedCopy = z.object({
  mzxid: z.number(),
  mtimeMs: z.number(),
  targets: z.array(z.string()),
});
