import type { ChangesEvent, ChangesOptions, Inventory, Meridian } from "@meridian/client";
import type { RestoringClient } from "../src/index.ts";

/** A client whose first change stream replays `events`. Later streams replay the `later` lists. */
export function clientWith(
  events: readonly object[],
  ...later: readonly (readonly object[])[]
): Pick<Meridian, "changes"> {
  const streams = [events, ...later];
  const changes = ({ onInventory }: ChangesOptions) => {
    function* played(): Generator<object, undefined> {
      for (const event of (streams.length > 1 ? streams.shift() : streams[0]) ?? []) {
        if ("withheld" in event)
          onInventory?.({ reached: [], losses: [], numberings: [], ...event } as Inventory);
        else yield { resumeFrom: [], indexes: new Map(), ...event };
      }
    }
    const list = played();
    return {
      [Symbol.asyncIterator]: () => ({ next: () => Promise.resolve(list.next()) }),
      [Symbol.asyncDispose]: () => Promise.resolve(),
    };
  };
  return { changes } as unknown as Pick<Meridian, "changes"> & { events: ChangesEvent };
}

/** A stream event for a node that was written or deleted. */
export function change(path: string, text?: string, more: object = {}): object {
  const common = { path, isContainer: false, ttlMs: 0, encodeRest: () => new Uint8Array(0) };
  if (text === undefined) return { kind: "deleted", ...common };
  const data = new TextEncoder().encode(text);
  return { kind: "changed", data, ...common, ...more };
}

/** An in-memory platform with just the operations a restore needs. ACLs are recorded in `lists`. */
export function platform(
  nodes: Map<string, string>,
  lists = new Map<string, unknown>(),
): RestoringClient {
  const fail = (code: string) => Promise.reject(Object.assign(new Error(code), { code }));
  const created = new Map<string, number>();
  const deleted = new Map<string, number>();
  const parentOf = (path: string): string => path.slice(0, path.lastIndexOf("/")) || "/";
  const count = (counts: Map<string, number>, path: string): void => {
    counts.set(parentOf(path), (counts.get(parentOf(path)) ?? 0) + 1);
  };
  return {
    create(path: string, data: Uint8Array, options: { access?: unknown } = {}) {
      if (nodes.has(path)) return fail("NODE_EXISTS");
      if (parentOf(path) !== "/" && !nodes.has(parentOf(path))) return fail("NO_NODE");
      nodes.set(path, Buffer.from(data).toString());
      if (options.access !== undefined) lists.set(path, options.access);
      count(created, path);
      return Promise.resolve({ path, stat: { cversion: 0 } });
    },
    get: (path: string) =>
      Promise.resolve({ data: Buffer.from(nodes.get(path) ?? ""), stat: { ephemeralOwner: 0 } }),
    set(path: string, data: Uint8Array) {
      nodes.set(path, Buffer.from(data).toString());
      return Promise.resolve({});
    },
    exists(path: string) {
      const [made = 0, gone = 0] = [created.get(path), deleted.get(path)];
      return Promise.resolve({ stat: { cversion: made + gone, numChildren: made - gone } });
    },
    multi(operations: readonly { kind: string; path: string }[]) {
      const names = new Set<string>();
      for (const { kind, path } of operations) {
        const number = created.get(parentOf(path)) ?? 0;
        if (kind === "create") names.add(path + String(number).padStart(10, "0"));
        else if (!names.delete(path)) return fail("NO_NODE");
        count(kind === "create" ? created : deleted, path);
      }
      return Promise.resolve({});
    },
  } as unknown as RestoringClient;
}
