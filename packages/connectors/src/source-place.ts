import { setTimeout as sleep } from "node:timers/promises";

/** A server of another system. */
export interface Server {
  readonly host: string;
  readonly port: number;
}

/** How to authenticate with another system, and how to verify it. */
interface Credentials {
  /** `USER:PASSWORD` for etcd, `scheme:proof` for ZooKeeper, a token for Consul, or none. */
  readonly auth?: string | undefined;
  /** PEM certificates, or undefined for plain text. */
  readonly tls?: SourceTls | undefined;
}

/** One server of another system, with credentials. */
export interface ServerPlace extends Server, Credentials {}

/** The servers of one cluster of another system, with credentials. */
export interface SourcePlace extends Credentials {
  readonly servers: readonly Server[];
}

/** The trusted CAs and the client certificate. */
export interface SourceTls {
  /** CA certificates for verifying the server. Defaults to Node's trust store. */
  readonly ca?: Buffer | undefined;
  readonly cert?: Buffer | undefined;
  readonly key?: Buffer | undefined;
  /** Trusts an intermediate CA in `ca` without its root, as the systems' own clients do. */
  readonly allowPartialTrustChain?: boolean;
}

/** Timeout for a server to confirm that it has a quorum. */
export const proofMsMax = 5_000;
/** Time that a server has to itself before the next one is also tried. */
const headStartMs = 250;

/** Selects the server of each connection to one system. */
export class ServerChoice {
  /** Where the next search begins: after the last server used, which may be why that use ended. */
  #first = 0;

  /**
   * Connects to the first server for which `open` succeeds. `open` must verify that the server has
   * a quorum, because a partitioned server still accepts connections.
   * @throws {Error} with each server's failure, if none succeeds.
   */
  async connect<Connection extends Disposable>(
    { servers, auth, tls }: SourcePlace,
    open: (place: ServerPlace) => Promise<Connection>,
  ): Promise<Connection> {
    const all = [...servers.entries()];
    const attempts: Promise<Connection>[] = [];
    const errors: Error[] = [];
    let chosen: Connection | undefined;
    for (const [place, server] of [...all.slice(this.#first), ...all.slice(0, this.#first)]) {
      if (chosen !== undefined) break;
      const attempt = open({ ...server, auth, tls }).then((connection) => {
        if (chosen === undefined) {
          chosen = connection;
          this.#first = place + 1;
        } else connection[Symbol.dispose]();
        return chosen;
      });
      attempts.push(attempt);
      const settled = attempt.catch((error: unknown) => (errors[place] = error as Error));
      await Promise.race([settled, sleep(headStartMs, undefined, { ref: false })]);
    }
    return await Promise.any(attempts).catch(() => {
      const [first = new Error("no server is listed")] = errors;
      if (errors.every(({ message }) => message === first.message)) throw first;
      const reasons = servers.map((server, at) => `${addressOf(server)}: ${errors[at]?.message}`);
      throw new Error(reasons.join("; "), { cause: first });
    });
  }
}

/** Formats a server as `HOST:PORT`. */
export function addressOf({ host, port }: Server): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
