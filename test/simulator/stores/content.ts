import type { ContentNode, StoreContent } from "@meridian/admin";
import { contentOfStore } from "@meridian/backup";
import { CreateMode, MeridianError } from "@meridian/wire";
import { must } from "../platform/failure.ts";
import type { Saved, Target } from "./command.ts";
import { ttlSeconds } from "./etcd-program.ts";
import type { Operator } from "./operator.ts";
import type { Server } from "./server.ts";
import { ballast, type Content, dataOf, head, valueOf } from "./state.ts";

/** Where a restore or a clone gets its content. */
export interface Source {
  readonly server: Server;
  read(operator: Operator): Promise<Saved>;
}

/** A saved state or, sometimes, the present one of its store. */
export function drawSource({ world, catalog }: Target, saved: Saved): Source {
  const { server } = saved;
  const [name, listing] = [...catalog].find(([, it]) => it.server === server) ?? [];
  if (name === undefined || saved.content !== undefined || world.draw([false, true, true]))
    return { server, read: () => Promise.resolve(saved) };
  const read = async (operator: Operator): Promise<Saved> => {
    const start = server.start();
    const content = await contentOfStore(await operator.client(), name);
    if (content.store.port !== listing?.settings.port)
      throw new MeridianError("NO_NODE", "the name may stand for another store by now");
    const found = identified(server, content);
    server.requireFresh(found.state, start);
    world.counter.count("live sources");
    return found;
  };
  return { server, read };
}

/** Checks that content is exactly a state that a server has had. */
export function identified(server: Server, content: StoreContent): Saved {
  const keys = content.nodes.flatMap(({ path, data, stat, lease }) => {
    const { czxid: created = 0, mzxid: modified = 0, version = 0 } = stat ?? {};
    const entry = { value: valueOf(data), version: version + 1, lease: lease || "0" };
    return path === "/" ? [] : [[path, { ...entry, created, modified }] as const];
  });
  const state = server.identify(new Map(keys));
  for (const id of state.leases) {
    const isKept = content.leases.some((it) => it.id === id && it.ttlSeconds === ttlSeconds);
    must(isKept, () => `the content of ${server.name} lacks the lease ${id}`);
  }
  return { server, state, content };
}

/** Gives content a head of its own, so that answers tell a restored state from its source. */
export function stamped(
  saved: Saved,
  stamp: string,
  isLarge: boolean,
): { readonly model: Content; readonly sent: StoreContent } {
  const { state, content = contentOf(saved) } = saved;
  const [keys, nodes] = [new Map(state.keys), new Map(content.nodes.map((it) => [it.path, it]))];
  const put = (path: string, value: string): void => {
    keys.set(path, { ...keys.get(head)!, value });
    nodes.set(path, { ...nodes.get(head), path, data: dataOf(value) });
  };
  put(head, stamp);
  if (isLarge) put(ballast.key, ballast.key);
  const leases = content.leases.map(({ id }) => id);
  return { model: { keys, leases }, sent: { ...content, nodes: [...nodes.values()] } };
}

function contentOf({ server: { protocol }, state: { keys, leases } }: Saved): StoreContent {
  const nodes = [...keys].map(([path, entry]): ContentNode => {
    const [czxid, mzxid] = [entry.created.revision, entry.modified.revision];
    const stat = { czxid, mzxid, pzxid: czxid, version: entry.version - 1 };
    const lease = entry.lease === "0" ? "" : entry.lease;
    const mode = lease ? CreateMode.EPHEMERAL : CreateMode.PERSISTENT;
    return { path, data: dataOf(entry.value), mode, stat, lease };
  });
  return {
    protocol,
    revision: keys.get(head)!.modified.revision!,
    nodes: [{ path: "/", mode: CreateMode.PERSISTENT, stat: {} }, ...nodes],
    leases: leases.map((id) => ({ id, ttlSeconds })),
  };
}
