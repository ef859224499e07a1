import { randomBytes } from "node:crypto";
import { mkdir, open, readdir, readFile, rename, rm, rmdir } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { type BackupStore, isOwnFolder } from "./store.ts";

/** The deepest names are those of `restores/CLUSTER/RECORD`. */
const depthMax = 3;

/**
 * Stores backups in a directory. Files are readable only by their owner, and durable once written.
 */
export class DirectoryStore implements BackupStore {
  readonly location: string;

  constructor(path: string) {
    this.location = resolve(path);
  }

  async write(name: string, content: Buffer): Promise<void> {
    const path = join(this.location, name);
    const made = await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    // Several writers may write one name at once, such as the members of a restored cluster.
    const partial = `${path}.${randomBytes(4).toString("hex")}.part`;
    const file = await open(partial, "w", 0o600);
    try {
      await file.writeFile(content);
      await file.sync();
    } catch (error) {
      // On a full disk, the rest of a failed write would take the space that a prune needs.
      await rm(partial, { force: true });
      throw error;
    } finally {
      await file.close();
    }
    await rename(partial, path);
    // Sync at least up to the store's root, because a concurrent write may have created the
    // intermediate directories.
    const isNewStore = made !== undefined && made.length <= this.location.length;
    await syncDirectories(dirname(path), isNewStore ? dirname(made) : this.location);
  }

  async read(name: string): Promise<Buffer | undefined> {
    try {
      return await readFile(join(this.location, name));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
      throw error;
    }
  }

  /** Deletes a file, and also its directory if that leaves the directory empty. */
  async delete(name: string): Promise<void> {
    const path = join(this.location, name);
    await rm(path, { force: true });
    if (dirname(path) === this.location) return;
    try {
      await rmdir(dirname(path));
    } catch (error) {
      const { code = "" } = error as NodeJS.ErrnoException;
      if (!["ENOTEMPTY", "EEXIST", "ENOENT"].includes(code)) throw error;
    }
  }

  /** Passes over other programs' folders that cannot be read, such as `lost+found`. */
  async list(): Promise<readonly string[]> {
    return (await this.#namesIn([])).sort();
  }

  async #namesIn(folder: readonly string[]): Promise<string[]> {
    const [top] = folder;
    const entries = await readdir(join(this.location, ...folder), { withFileTypes: true }).catch(
      (error: unknown) => {
        const isGone = (error as NodeJS.ErrnoException).code === "ENOENT";
        // An unreadable backup may be the latest one, so a restore must not pass over it.
        if (isGone || (top !== undefined && !isOwnFolder(top))) return [];
        throw error;
      },
    );
    let names: string[] = [];
    for (const entry of entries) {
      const path = [...folder, entry.name];
      const isFolder = entry.isDirectory() || (top === undefined && entry.isSymbolicLink());
      if (!isFolder) names.push(path.join("/"));
      else if (path.length < depthMax) names = names.concat(await this.#namesIn(path));
    }
    return names;
  }
}

/** Syncs `path` and its parents up to `top`, so that their new entries survive a power failure. */
async function syncDirectories(path: string, top: string): Promise<void> {
  // Windows and some network file systems (EINVAL) cannot sync a directory.
  if (process.platform === "win32") return;
  const directory = await open(path, "r");
  try {
    await directory.sync();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EINVAL") throw error;
  } finally {
    await directory.close();
  }
  if (path.length > top.length) await syncDirectories(dirname(path), top);
}
