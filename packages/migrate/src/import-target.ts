import type { RestoringClient } from "@meridian/backup";
import type { Meridian } from "@meridian/client";
import type { SourceNode } from "@meridian/connectors";
import { hasCode } from "@meridian/input";

import { hasOtherValue } from "./import-losses.ts";
import { MigrationError } from "./migration-error.ts";

/**
 * The client through which an import writes. A new znode begins at the source's version. Without
 * `overwrite`, a value that another client has written since the import's check stays.
 */
export class ImportTarget implements RestoringClient {
  readonly #meridian: Meridian;
  readonly #overwrite: boolean;
  /** The source's znodes that have a version, and that this import has not created. */
  readonly #versioned: Map<string, SourceNode>;

  constructor(meridian: Meridian, nodes: readonly SourceNode[], overwrite: boolean) {
    const versioned = nodes.filter(({ version = 0, ephemeral }) => version > 0 && !ephemeral);
    this.#meridian = meridian;
    this.#overwrite = overwrite;
    this.#versioned = new Map(versioned.map((node) => [node.path, node]));
  }

  /** The znodes whose versions may be behind the source's. */
  get behind(): readonly SourceNode[] {
    return [...this.#versioned.values()];
  }

  readonly exists: Meridian["exists"] = (...args) => this.#meridian.exists(...args);
  readonly get: Meridian["get"] = (...args) => this.#meridian.get(...args);
  readonly multi: Meridian["multi"] = (...args) => this.#meridian.multi(...args);
  readonly session: Meridian["session"] = (...args) => this.#meridian.session(...args);

  readonly create: Meridian["create"] = async (path, data, options) => {
    const versionStart = this.#versioned.get(path)?.version;
    try {
      const created = await this.#meridian.create(path, data, { ...options, versionStart });
      this.#versioned.delete(path);
      return created;
    } catch (error) {
      // An eventual zone counts versions by itself.
      if (versionStart === undefined || !hasCode(error, "UNSUPPORTED")) throw error;
      return await this.#meridian.create(path, data, options);
    }
  };

  readonly set: Meridian["set"] = async (path, data, options) => {
    if (this.#overwrite) return await this.#meridian.set(path, data, options);
    const now = await this.#meridian.get(path);
    if (hasOtherValue(now, Buffer.from(data))) {
      const message = "another client has written it meanwhile: add --overwrite to replace it";
      throw new MigrationError("CONFLICT", message);
    }
    return await this.#meridian.set(path, data, { ...options, version: now.stat.version });
  };
}
