import { sendContent } from "@meridian/admin";
import { MeridianError } from "@meridian/wire";
import { changing, type Effect, rootOf, type Settings } from "./catalog.ts";
import { type Command, quotaOf, type Repertoire, type Target } from "./command.ts";
import { drawSource, type Source, stamped } from "./content.ts";
import { bounds, type Operator } from "./operator.ts";
import { Server } from "./server.ts";
import { ports } from "./store-node.ts";

/** The commands that make a store. */
export const creations: Repertoire = {
  create: [4, create],
  clone: [3, clone],
  "create at a used port": [1, (target) => create(target, undefined, ports.lastPort)],
};

/** The commands that end a store. */
export const removals: Repertoire = {
  remove: [3, (target) => remove(target, false)],
  delete: [5, (target) => remove(target, true)],
};

/** The commands that change a store. */
export const changes: Repertoire = { set: [4, set], move: [6, move], restore: [8, restore] };

/** `store create`. It makes an empty store, or serves the data of a removed one. */
export function create(target: Target, given?: Server["protocol"], port?: number): Command {
  const { name, world, catalog } = target;
  const known = catalog.get(name);
  const drawn = world.draw(["etcd", "zookeeper"] as const);
  const protocol = given ?? (known?.state === "removed" ? known.server.protocol : drawn);
  // A removed store returns where its data is.
  const isElsewhere = known?.state !== "removed" && world.draw([false, true]);
  const { server, settings } = drawStore(
    target,
    protocol,
    isElsewhere ? undefined : known?.settings.home,
  );
  server.offer(server.name, { keys: new Map(), leases: [] });
  const store = { name, protocol, ...settings, port };
  return {
    text: JSON.stringify(store),
    effect(old) {
      const fits =
        old === undefined || (old.state === "removed" && old.server.protocol === protocol);
      if (!fits || port !== undefined) return "refused";
      // A removed store returns as private as it was.
      const allow = old === undefined ? [] : old.settings.allow;
      return { server: old?.server ?? server, state: "serving", settings: { ...settings, allow } };
    },
    run: (operator) => operator.admin("createStore", { store }),
  };
}

function clone(target: Target): Command {
  const source = drawSource(target, target.world.draw(target.saved));
  const { server, settings } = drawStore(target, source.server.protocol);
  return {
    text: `from ${source.server.name} ${JSON.stringify(settings)}`,
    effect: (old) => (old ? "refused" : { server, state: "serving", settings }),
    run: (operator) => send(operator, target, source, { servers: [server], settings }),
  };
}

/** `store restore`, from the store's own past or from another store. */
export function restore(target: Target): Command {
  const { world, saved, servers } = target;
  const fitting = saved.filter(({ server }) => server.protocol === servers[0]?.protocol);
  const own = fitting.filter(({ server }) => server === servers[0]);
  const past = world.draw(world.draw([own, own, fitting])) ?? world.draw(saved);
  const source = drawSource(target, past);
  return {
    text: `from ${source.server.name}`,
    disturbs: true,
    effect: whileServing((old) =>
      old?.server.protocol === source.server.protocol ? old : "refused",
    ),
    run: (operator) => send(operator, target, source, { servers }),
  };
}

/** Sends content to whichever of some servers has the name. With `settings`, it creates that. */
async function send(
  operator: Operator,
  { name, serial, world }: Target,
  source: Source,
  { servers, settings }: { readonly servers: readonly Server[]; readonly settings?: Settings },
): Promise<void> {
  const id = `content${serial}`;
  const { model, sent } = stamped(await source.read(operator), id, world.draw([false, true]));
  const offer = () => servers.map((server) => [server, server.offer(id, model)] as const);
  let offers: ReturnType<typeof offer> | undefined;
  await sendContent(sent, {
    name,
    id,
    create: settings,
    pause: world.pause,
    call(request) {
      if (request.commit !== undefined) offers ??= offer();
      return operator.admin("restoreStore", request);
    },
  }).catch((error: unknown) => {
    if (error instanceof MeridianError && error.code === "BAD_ARGUMENTS")
      for (const [server, state] of offers ?? []) server.refuse(state);
    throw error;
  });
  if (offers?.length === 1) for (const [server, state] of offers) server.confirm(state);
}

function set(target: Target): Command {
  const { name, world, serial, catalog } = target;
  const options: readonly Settings[] = [
    { quotaBytes: quotaOf(target) },
    { allow: [`team-${serial}`] },
    { strictReads: world.draw(["local", "owner"]) },
    { port: world.draw([undefined, ports.lastPort - serial]) },
  ];
  const settings = { ...world.draw(options), ...world.draw(options) };
  const request = { store: { name, ...settings }, fields: Object.keys(settings) };
  return {
    text: JSON.stringify(request),
    disturbs: "port" in settings,
    isOptional: settings.strictReads === "local" && catalog.get(name)?.settings.home !== "global",
    effect: whileServing(changing(settings)),
    run: (operator) => operator.admin("setStore", request),
  };
}

function move({ name, world, catalog }: Target): Command {
  const home = world.draw(world.clusters.filter((it) => it !== catalog.get(name)?.settings.home));
  return {
    text: `to ${home}`,
    disturbs: true,
    // A region has no local strict reads.
    isOptional: catalog.get(name)?.settings.strictReads !== "owner",
    effect: changing({ home }),
    run: async (operator) => (await operator.client()).zones.move(rootOf(name), home, bounds),
  };
}

/** `store move --lost`. */
export function takeOver({ name }: Target): Command {
  return {
    text: "",
    effect: changing({ home: undefined }),
    run: async (operator) =>
      (await operator.client()).zones.moveLost(rootOf(name), undefined, bounds),
  };
}

function remove({ name, catalog }: Target, deleteData: boolean): Command {
  const { state } = catalog.get(name) ?? {};
  return {
    text: "",
    disturbs: true,
    isOptional: deleteData ? state === undefined : state !== "serving",
    effect: (old) => (deleteData ? undefined : old && { ...old, state: "removed" }),
    run: (operator) => operator.admin("removeStore", { name, deleteData }),
  };
}

function drawStore(target: Target, protocol: Server["protocol"], given?: string) {
  const { name, serial, world, servers } = target;
  const server = new Server(`${name}${serial}`, protocol);
  servers.push(server);
  const home = given ?? world.draw(world.clusters);
  const strictReads = home === "global" ? world.draw(["owner", "local"]) : "owner";
  return { server, settings: { home, strictReads, quotaBytes: quotaOf(target), allow: [] } };
}

function whileServing(effect: Effect): Effect {
  return (old) => (old?.state === "serving" ? effect(old) : "refused");
}
