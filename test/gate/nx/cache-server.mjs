/**
 * Keeps Nx's results in one folder for all clones, as a self-hosted remote cache on loopback
 * (https://nx.dev/docs/kb/self-hosted-caching).
 *
 * Clones cannot simply share Nx's own folders. Those also hold the hashes of a checkout's files,
 * and of two runs that start together, the second takes those of the first.
 */
import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { homedir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";

/** A result is forgotten after this time, which bounds the folder. */
const ageMsMax = 14 * 24 * 3_600_000;

/** An entry starts with the SHA-256 of the rest. */
const checksumBytes = 32;
const checksumOf = (bytes) => createHash("sha256").update(bytes).digest();

/** The folder of results. A fault of it is printed, and costs only the results concerned. */
export class ResultFolder {
  #path = join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "meridian-gate");
  #printed = new Set();

  /** Returns an entry, or undefined if it is absent or damaged. */
  read(hash) {
    return this.#attempt("read a result", () => {
      if (!existsSync(join(this.#path, hash))) return undefined;
      const bytes = readFileSync(join(this.#path, hash));
      const entry = bytes.subarray(checksumBytes);
      if (checksumOf(entry).equals(bytes.subarray(0, checksumBytes))) return entry;
      throw new Error("it is damaged, so its target runs again");
    });
  }

  write(hash, entry) {
    this.#attempt("store a result", () => {
      const part = join(this.#path, `${hash}.${randomUUID()}`);
      mkdirSync(this.#path, { recursive: true, mode: 0o700 });
      try {
        writeFileSync(part, Buffer.concat([checksumOf(entry), entry]));
        renameSync(part, join(this.#path, hash));
      } finally {
        rmSync(part, { force: true });
      }
    });
  }

  remove(hash) {
    this.#attempt("remove a result", () => rmSync(join(this.#path, hash), { force: true }));
  }

  /** Creates the folder if it is missing, and removes the old results. */
  prepare() {
    this.#attempt("prepare the folder", () => {
      mkdirSync(this.#path, { recursive: true, mode: 0o700 });
      for (const name of readdirSync(this.#path)) {
        const stat = statSync(join(this.#path, name), { throwIfNoEntry: false });
        if (stat?.isFile() && Date.now() - stat.mtimeMs > ageMsMax) this.remove(name);
      }
    });
  }

  #attempt(action, work) {
    try {
      return work();
    } catch (error) {
      const line = `cache: cannot ${action} in ${this.#path}: ${error.code ?? error.message}\n`;
      if (!this.#printed.has(line)) process.stdout.write(line);
      this.#printed.add(line);
      return undefined;
    }
  }
}

/**
 * Serves a `ResultFolder`, and returns the variables that point Nx to it.
 * @param {{ isFresh: boolean }} options With `isFresh`, it stores results but returns none.
 */
export async function serveCache(folder, { isFresh }) {
  const token = randomUUID();
  const answer = async (request, response) => {
    const hash = /^\/v1\/cache\/(\w+)$/.exec(request.url)?.[1];
    if (hash === undefined || request.headers.authorization !== `Bearer ${token}`) {
      return response.writeHead(403).end();
    }
    if (request.method === "PUT") {
      folder.write(hash, await buffer(request));
      return response.end();
    }
    const entry = isFresh ? undefined : folder.read(hash);
    return response.writeHead(entry === undefined ? 404 : 200).end(entry);
  };
  const server = createServer((request, response) => void answer(request, response));
  // Nx keeps connections, also unused ones. Closing an idle one could cross its next request.
  server.keepAliveTimeout = 0;
  server.headersTimeout = 0;
  server.requestTimeout = 0;
  await once(server.listen(0, "127.0.0.1"), "listening");
  server.unref();
  return {
    NX_SELF_HOSTED_REMOTE_CACHE_SERVER: `http://127.0.0.1:${server.address().port}`,
    NX_SELF_HOSTED_REMOTE_CACHE_ACCESS_TOKEN: token,
    NO_PROXY: ["127.0.0.1", process.env.NO_PROXY ?? process.env.no_proxy].filter(Boolean).join(),
  };
}
