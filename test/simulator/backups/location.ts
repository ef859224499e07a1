import { dirname } from "node:path";
import type { BackupStore } from "@meridian/backup";
import { hasCode } from "@meridian/input";
import { memoryStore } from "../zones/backups.ts";

/** The locations that `{region}` names: one for each cluster. */
export class Locations {
  readonly #byCluster = new Map<string, Location>();

  get all(): readonly Location[] {
    return [...this.#byCluster.values()];
  }

  of(cluster: string): Location {
    const location = this.#byCluster.get(cluster) ?? new Location(cluster);
    this.#byCluster.set(cluster, location);
    return location;
  }
}

/** A backup location in memory, which several processes share. */
export class Location {
  readonly name: string;
  trouble: "full" | "absent" | undefined;
  /** The files themselves, without faults or delays. */
  readonly files: BackupStore;
  /** When the location last lost its files. */
  wipedMs = 0;
  /** The backups whose deletion began while there was no space to mark them as deleted. */
  readonly unmarked = new Set<string>();
  readonly #files = new Map<string, Buffer>();

  constructor(name: string) {
    this.name = name;
    this.files = memoryStore(name, this.#files);
  }

  /** Loses all files, as when a disk is replaced. */
  wipe(nowMs: number): void {
    this.wipedMs = nowMs;
    this.#files.clear();
  }

  /** The location as a process sees it. Each call first awaits `travel`, which may never end. */
  open(travel: () => Promise<void>): BackupStore {
    const { files } = this;
    const arrive = async (written?: { name: string; content: Buffer }): Promise<BackupStore> => {
      await travel();
      if (this.trouble === "absent") throw failure("EIO", `i/o error, open '${this.name}'`);
      if (this.trouble !== "full" || written === undefined) return files;
      if (written.content.includes('"isDeleted": true')) this.unmarked.add(dirname(written.name));
      throw failure("ENOSPC", "no space left on device");
    };
    return {
      location: this.name,
      write: async (name, content) => (await arrive({ name, content })).write(name, content),
      read: async (name) => (await arrive()).read(name),
      delete: async (name) => (await arrive()).delete(name),
      list: async () => (await arrive()).list(),
    };
  }
}

/** Whether an error is one that a location in trouble throws. */
export function isLocationFault(error: unknown): boolean {
  return hasCode(error, "EIO") || hasCode(error, "ENOSPC");
}

function failure(code: string, text: string): Error {
  return Object.assign(new Error(`${code}: ${text}`), { code });
}
