/**
 * Keeps Nx's results in one folder for all clones, as a self-hosted remote cache on loopback
 * (https://nx.dev/docs/kb/self-hosted-caching).
 *
 * Clones cannot simply share Nx's own folders. Those also hold the hashes of a checkout's files,
 * and of two runs that start together, the second takes those of the first.
 */
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { homedir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";

/** A result is forgotten after this time, which bounds the folder. */
const ageMsMax = 14 * 24 * 3_600_000;

/**
 * Starts the cache, and returns the variables that point Nx to it.
 * @param {{ isFresh: boolean }} options With `isFresh`, it stores results but returns none.
 */
export async function serveCache({ isFresh }) {
  const folder = join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "meridian-gate");
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  removeOld(folder);
  const token = randomUUID();
  const answer = async (request, response) => {
    const hash = /^\/v1\/cache\/(\w+)$/.exec(request.url)?.[1];
    if (hash === undefined || request.headers.authorization !== `Bearer ${token}`) {
      return response.writeHead(403).end();
    }
    const path = join(folder, hash);
    if (request.method === "PUT") {
      writeFileSync(`${path}.${token}`, await buffer(request));
      renameSync(`${path}.${token}`, path);
      return response.end();
    }
    if (isFresh || !existsSync(path)) return response.writeHead(404).end();
    return response.end(readFileSync(path));
  };
  const server = createServer((request, response) => void answer(request, response));
  // Nx reuses connections. Closing an idle one could cross its next request.
  server.keepAliveTimeout = 0;
  await once(server.listen(0, "127.0.0.1"), "listening");
  server.unref();
  return {
    NX_SELF_HOSTED_REMOTE_CACHE_SERVER: `http://127.0.0.1:${server.address().port}`,
    NX_SELF_HOSTED_REMOTE_CACHE_ACCESS_TOKEN: token,
    NO_PROXY: ["127.0.0.1", process.env.NO_PROXY ?? process.env.no_proxy].filter(Boolean).join(),
  };
}

function removeOld(folder) {
  for (const path of readdirSync(folder).map((name) => join(folder, name))) {
    const writtenMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
    if (Date.now() - writtenMs > ageMsMax) rmSync(path, { force: true });
  }
}
