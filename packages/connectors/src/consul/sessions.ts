import type { BackendNode } from "@meridian/backends";
import { leaseMsFor } from "../backend-options.ts";
import type { ConsulConnection } from "./connection.ts";
import { isDenial } from "./keys.ts";

/**
 * The catalog node of the leaders' sessions. Consul ends a session when its node leaves, as the
 * node of an agent does when that agent stops.
 */
const catalogNode = "meridian-backend";
/** Consul's maximum session TTL. */
const ttlMsMax = 86_400_000;
/** Timeout assumed for a native session that has no TTL. */
const untimedMs = 60_000;
/** Maximum number of cached native sessions. */
const rememberedMax = 10_000;
const unitsMs: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };

/** See `Backend.leaseMs`. */
export function sessionMsFor(timeoutMs: number): number {
  return Math.min(leaseMsFor(timeoutMs), ttlMsMax);
}

/** Tracks the Consul sessions of native clients and of the region's leaders. */
export class ConsulSessions {
  readonly #connection: ConsulConnection;
  /** Name of the leaders' sessions. A new leader uses it to find its predecessor's sessions. */
  readonly #name: string;
  /** The leader's sessions by id. New keys go only to those that are open. */
  readonly #own = new Map<string, { readonly ttlMs: number; readonly isOpen: boolean }>();
  readonly #owners = new Map<string, Promise<BackendNode["owner"]>>();

  constructor(connection: ConsulConnection, name: string) {
    this.#connection = connection;
    this.#name = name;
  }

  /** Returns the owner of a key that has a session. Queries the TTL only if `isTimed` is set. */
  async ownerOf(id: string, isTimed: boolean): Promise<BackendNode["owner"]> {
    if (id === "") return undefined;
    if (this.#own.has(id)) return "meridian";
    if (!isTimed) return { id, timeoutMs: 0 };
    if (this.#owners.size >= rememberedMax) this.#owners.clear();
    const owner = this.#owners.get(id) ?? this.#read(id);
    this.#owners.set(id, owner);
    return await owner;
  }

  /** Returns the leader's session for a client timeout: `present` if suitable, or a new one. */
  async sessionFor(timeoutMs: number, present: string): Promise<string> {
    const ttlMs = sessionMsFor(timeoutMs);
    if (this.#own.get(present)?.ttlMs === ttlMs) return present;
    for (const [id, own] of this.#own) if (own.isOpen && own.ttlMs === ttlMs) return id;
    const id = await this.#create(ttlMs, catalogNode).catch((error: unknown) => {
      if (!isDenial((error as Error).message)) throw error;
      // A token that may not write the catalog node gets a session of the agent.
      return this.#create(ttlMs);
    });
    this.#own.set(id, { ttlMs, isOpen: true });
    return id;
  }

  /** Renews the leader's sessions. @throws {Error} if one has ended. */
  async renew(): Promise<void> {
    for (const id of this.#own.keys()) {
      const { status } = await this.#connection.ask(`/v1/session/renew/${id}`, { method: "PUT" });
      if (status === 404) throw new Error("the leader's session has ended");
    }
  }

  async #create(ttlMs: number, Node?: string): Promise<string> {
    const put = (path: string, request: object) => {
      return this.#connection.ask(path, { method: "PUT", body: JSON.stringify(request) });
    };
    // With `SkipNodeUpdate`, the node needs no address.
    if (Node !== undefined) await put("/v1/catalog/register", { Node, SkipNodeUpdate: true });
    // The session has no health checks and no lock delay.
    const ending = { TTL: `${ttlMs / 1_000}s`, Behavior: "delete", LockDelay: "1ms", Checks: [] };
    const { body } = await put("/v1/session/create", { Name: this.#name, Node, ...ending });
    return (JSON.parse(body.toString()) as { readonly ID: string }).ID;
  }

  async #read(id: string): Promise<BackendNode["owner"]> {
    const { body } = await this.#connection.ask(`/v1/session/info/${id}?consistent`);
    type Info = readonly Record<"Name" | "Node" | "TTL" | "Behavior", string>[] | null;
    const { Name, Node, TTL = "", Behavior } = (JSON.parse(body.toString()) as Info)?.[0] ?? {};
    let ttlMs = 0;
    for (const [, count, unit = ""] of TTL.matchAll(/([\d.]+)(ms|s|m|h)/g)) {
      ttlMs += Number(count) * (unitsMs[unit] ?? 0);
    }
    // Consul may take twice the TTL to expire a session.
    if (Name !== this.#name)
      return { id, timeoutMs: 2 * ttlMs || untimedMs, keepsNodes: Behavior !== "delete" };
    this.#own.set(id, { ttlMs, isOpen: Node === catalogNode });
    return "meridian";
  }
}
