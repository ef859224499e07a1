import { storesPath } from "@meridian/tree";
import { type IStore, type IStoresResponse, MeridianError } from "@meridian/wire";
import { quotasPath, zonesPath } from "@meridian/zones";
import { must } from "../platform/failure.ts";
import type { Counts, Trace } from "../scenario.ts";
import { restored } from "../zones/backups.ts";
import { Backup } from "./backup.ts";
import { agrees, type Ending, type Listing, resultsOf, settingsOf } from "./catalog.ts";
import type { Command, Repertoire, Saved, Target } from "./command.ts";
import { EtcdProgram } from "./etcd-program.ts";
import { genericCommands } from "./generic-commands.ts";
import { Operator } from "./operator.ts";
import type { Program } from "./program.ts";
import type { Server } from "./server.ts";
import { changes, create, creations, removals, restore, takeOver } from "./store-commands.ts";
import { checkGone, checkMirrors } from "./trees.ts";
import { World } from "./world.ts";
import { ZookeeperProgram } from "./zookeeper-program.ts";

/** Most commands are for the first store, so that they meet each other and each other's remains. */
const names = ["shop", "shop", "shop", "shop", "mail"];
const rounds = 6;
/** How long the servers may take to finish what callers have left. */
const restMsMax = 90_000;
/** How long calls may fail after that, if the round has disturbed them. */
const recoveryMsMax = 15_000;
/** The errors that promise that a command has had no effect. */
const refusals = /^(?:BAD_ARGUMENTS|NODE_EXISTS|NO_NODE|PERMISSION_DENIED|NOT_EMPTY)$/;

/** A command of a round. */
interface Order extends Command {
  readonly kind: string;
  readonly name: string;
}

/** One seed: rounds of commands and faults under load. Each ends with a comparison at rest. */
export class Run {
  readonly #world: World;
  readonly #catalog = new Map<string, Listing>();
  /** The server that each port has led to. */
  readonly #ports = new Map<number, Server>();
  readonly #littered = new Set<string>();
  readonly #saved: Saved[] = [];
  readonly #tables: Record<string, string>[] = [];
  #programs: Program[] = [];
  /** See `Target.servers`. */
  readonly #servers = new Map<string, Server[]>();
  /** What happens once the nodes have applied so many further steps. */
  #traps: { steps: number; readonly spring: () => void }[] = [];
  #backup: Backup | undefined;
  #serial = 0;

  constructor(seed: number, trace: Trace) {
    this.#world = new World(seed, trace);
  }

  async run(): Promise<Counts> {
    const [world, { draw }] = [this.#world, this.#world];
    await world.start();
    for (const name of new Set(names))
      await this.#round([{ ...create(this.#targetOf(name)), kind: "first", name }], "nothing");
    if (draw([false, false, true])) this.#backup = await world.done(Backup.start(world));
    for (let count = 0; count < rounds; count += 1) {
      const first = this.#drawOrder(draw(names));
      const isPair = draw([false, true]);
      const orders = isPair ? [first, this.#drawOrder(draw(names), first)] : [first];
      await this.#round(orders, draw(["nothing", "nothing", "caller", "fault", "fault"]));
    }
    const saved = this.#backup ? await world.done(this.#backup.finish()) : [];
    if (saved.length > 0) {
      const command = restore({ ...this.#targetOf("shop"), saved });
      await this.#round([{ ...command, kind: "restore from a backup", name: "shop" }], "nothing");
    }
    if (draw([false, true])) await this.#loseHome("shop");
    return world.counter.all;
  }

  /** Kills a store's region amid a restore or a deletion, and has the other region take over. */
  async #loseHome(name: string): Promise<void> {
    const [world, { draw }] = [this.#world, this.#world];
    const { server, state, settings: { home = "global" } = {} } = this.#catalog.get(name) ?? {};
    if (!server || state !== "serving" || home === "global" || world.clusters.length < 3) return;
    const since = server.now();
    const carryOut = (kind: string, make: (target: Target) => Command) =>
      this.#carryOut(
        { ...make(this.#targetOf(name)), kind, name },
        { isAlone: false, dies: false },
      );
    for (const { server: each } of this.#catalog.values())
      [each.mayFail, each.compactedAt] = [true, Infinity];
    // What a program has seen may be lost, so others take its place afterwards.
    for (const program of this.#programs) if (program.server === server) program.hangUp();
    this.#programs = this.#programs.filter((it) => it.server !== server);
    const stopLoad = this.#load([]);
    const kind = draw(["restore", "restore", "delete"]);
    const first = carryOut(kind, { ...changes, ...removals }[kind]![1]);
    await world.done(Promise.race([first, this.#afterSteps(draw([2, 4, 6, 7, 8, 9, 10]))]));
    world.strike(home, "power cut");
    await world.done(world.pause(4_000));
    const takeover = await world.done(carryOut("takeover", takeOver));
    await world.mend();
    const endings = [takeover, await world.done(first)];
    await world.done(this.#rest());
    if (takeover.outcome !== "refused") server.loseWrites(since);
    if (world.nodes.some(({ member }) => member.tree.stores.hasSwitching)) {
      const fromThePast = (target: Target) => restore({ ...target, catalog: new Map() });
      endings.push(await world.done(carryOut("restore of a torn store", fromThePast)));
      await world.done(this.#rest());
    }
    stopLoad();
    await world.done(this.#audit(endings));
  }

  #drawOrder(name: string, other?: Order): Order {
    const { draw } = this.#world;
    const { state = "absent" } = this.#catalog.get(name) ?? {};
    const all = { ...changes, ...removals, ...genericCommands };
    const apt = {
      absent: [creations],
      removed: [creations, creations, removals, all],
      serving: [all],
    };
    const rivals = other?.kind === "delete" ? [creations, all] : [creations, all, all, all];
    const repertoire = draw<Repertoire>(other?.name === name ? rivals : apt[state]);
    const kind = draw(
      Object.entries(repertoire).flatMap(([key, [length]]) => Array.from({ length }, () => key)),
    );
    return { ...repertoire[kind]![1](this.#targetOf(name)), kind, name };
  }

  #targetOf(name: string): Target {
    const known = this.#catalog.get(name)?.server;
    const servers = this.#servers.get(name) ?? (known ? [known] : []);
    this.#servers.set(name, servers);
    const past = { catalog: this.#catalog, saved: this.#saved, tables: this.#tables };
    return { world: this.#world, name, serial: (this.#serial += 1), servers, ...past };
  }

  async #round(orders: readonly Order[], trouble: "nothing" | "caller" | "fault"): Promise<void> {
    const [world, { draw }] = [this.#world, this.#world];
    for (const [name, { server }] of this.#catalog) {
      if (trouble === "fault" || orders.some((it) => it.disturbs && concerns(it, name)))
        [server.mayFail, server.compactedAt] = [true, Infinity];
    }
    const stopLoad = this.#load(orders);
    const isAlone = trouble === "nothing" && orders.length === 1;
    const first = this.#carryOut(orders[0]!, { isAlone, dies: trouble === "caller" });
    const others = orders.slice(1).map(async (order) => {
      await Promise.race([first, this.#afterSteps(draw([0, 0, 1, 3, 6, 10, Infinity]))]);
      world.counter.count("two at once");
      return await this.#carryOut(order, { isAlone, dies: false });
    });
    const all = Promise.all([first, ...others]);
    all.catch(world.fail);
    if (orders.some(({ kind }) => kind === "backup restore")) await restored(world, all);
    if (trouble === "fault") await this.#strike(orders[0]!.name, all);
    const endings = await world.done(all);
    // A request whose caller has left may still be under way.
    if (endings.some(({ outcome }) => outcome === "unknown")) await world.done(world.pause(3_000));
    await world.done(this.#rest());
    stopLoad();
    await world.done(this.#audit(endings));
  }

  /** Has the programs work, most of all when their node takes a step. Returns what stops them. */
  #load(orders: readonly Order[]): () => void {
    const [world, { draw, scene }] = [this.#world, this.#world];
    world.onStep = ({ member: { place, tree } }) => {
      for (const trap of this.#traps) if ((trap.steps -= 1) === 0) trap.spring();
      for (const program of this.#programs.filter(({ cluster }) => cluster === place.cluster)) {
        const isMeant = orders.some(({ name }) => program.server.name.startsWith(name));
        if (draw([true, false, false]) && (isMeant || draw([false, true]))) program.poke();
        if (isMeant && (tree.stores.hasClosed || draw([false, true]))) program.glance();
      }
    };
    let stopTimer: () => void;
    const tick = (pauseMs: number): void => {
      draw(this.#programs)?.poke();
      stopTimer = scene.clock.after(pauseMs, () => tick(Math.min(2 * pauseMs, 1_000)));
    };
    tick(20);
    return () => {
      stopTimer();
      [world.onStep, this.#traps] = [() => undefined, []];
    };
  }

  #afterSteps(steps: number): Promise<void> {
    return new Promise((spring) => (steps === 0 ? spring() : this.#traps.push({ steps, spring })));
  }

  /** Starts a fault amid the commands, most often at the store's home, and ends it later. */
  async #strike(name: string, commands: Promise<unknown>): Promise<void> {
    const [world, { draw }] = [this.#world, this.#world];
    const steps = draw([0, 0, 4, 8, 12]) + draw([0, 1, 2, 3]);
    await world.done(Promise.race([commands, this.#afterSteps(steps)]));
    world.strike(draw([...world.clusters, this.#catalog.get(name)?.settings.home ?? "global"]));
    await world.done(world.pause(draw([100, 100, 1_500, 4_000, 12_000])));
    world.tell("the fault ends", true);
    await world.mend();
  }

  async #carryOut(
    order: Order,
    { isAlone, dies }: { readonly isAlone: boolean; readonly dies: boolean },
  ): Promise<Order & Ending> {
    const [world, operator, { kind, name, text }] = [this.#world, new Operator(this.#world), order];
    world.tell(`${operator.name}: ${kind} ${name} ${text}`, true);
    if (dies) void this.#afterSteps(world.draw([1, 2, 4, 6, 9])).then(() => operator.kill());
    try {
      await Promise.race([order.run(operator), operator.death]);
      world.tell(`${operator.name}: done`, true);
      world.counter.count(`done: ${kind}`);
      return { ...order, outcome: "ok" };
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      world.tell(`${operator.name}: ${error.message}`, true);
      const isValid = !order.isOptional && order.effect(this.#catalog.get(name)) !== "refused";
      const isDue = isAlone && isValid && !this.#littered.has(name);
      must(!isDue, () => `${kind} ${name} has failed without a cause: ${error.message}`);
      if (!refusals.test(error.code)) return { ...order, outcome: "unknown" };
      world.counter.count(`refused: ${kind}`);
      return { ...order, outcome: "refused" };
    } finally {
      operator.exit();
    }
  }

  #rest(): Promise<void> {
    const world = this.#world;
    return world.eventually(restMsMax, () => {
      world.retire();
      this.#programs = this.#programs.filter(({ cluster }) => world.clusters.includes(cluster));
      must(world.isAtRest, () => "the servers do not finish a command");
    });
  }

  async #audit(endings: readonly (Order & Ending)[]): Promise<void> {
    const [world, operator] = [this.#world, new Operator(this.#world)];
    let stores: readonly IStore[] = [];
    await world.eventually(recoveryMsMax, async () => {
      must(
        this.#programs.every(({ open }) => open === 0),
        () => "a program's call does not end",
      );
      ({ stores } = await operator.admin<IStoresResponse>("stores", { withRemoved: true }));
      const faults = stores.flatMap((store) => store.faults);
      must(faults.length === 0, () => `store ls reports ${faults.join("; ")}`);
    });
    operator.exit();
    const audits = [...new Set(names)].map(async (name) => {
      const own = endings.filter((it) => concerns(it, name));
      const listing = this.#compare(
        name,
        own,
        stores.find((it) => it.name === name),
      );
      if (listing?.state === "serving") await this.#auditContent(name, listing);
      await world.eventually(recoveryMsMax, () =>
        listing
          ? checkMirrors(world, name, listing)
          : checkGone(world, name, this.#littered.has(name)),
      );
    });
    await Promise.all(audits);
    const { tree } = world.nodes[0]!.member;
    const textAt = (path: string) => [path, Buffer.from(tree.get(path)!.data).toString()] as const;
    this.#tables.push(Object.fromEntries([zonesPath, storesPath, quotasPath].map(textAt)));
    this.#servers.clear();
  }

  /** Finds an order of the commands that explains what `store ls` shows, and adopts its result. */
  #compare(
    name: string,
    endings: readonly (Order & Ending)[],
    store?: IStore,
  ): Listing | undefined {
    const old = this.#catalog.get(name);
    const results = resultsOf(old, endings).filter((it) => agrees(it, store));
    must(results.length > 0, () => {
      const found = store ? `${store.state} ${JSON.stringify(settingsOf(store))}` : "gone";
      return `no order of the commands explains that ${name} is ${found}`;
    });
    if (endings.some((it) => it.litters && it.outcome !== "refused")) this.#littered.add(name);
    if (store === undefined) return void this.#catalog.delete(name);
    // If several orders fit, the port tells which store it is. Its programs then check the data.
    const owner = results.find((it) => it?.server === this.#ports.get(store.port));
    const listing = { ...(owner ?? results[0]!), settings: settingsOf(store) };
    const former = this.#ports.get(store.port) ?? listing.server;
    must(former === listing.server, () => `${listing.server.name} has the port of ${former.name}`);
    if (old?.state === "removed" && listing.state === "serving")
      this.#world.counter.count("revivals");
    this.#ports.set(store.port, listing.server);
    this.#catalog.set(name, listing);
    return listing;
  }

  /** Has a program in each cluster write, and check all that it holds. */
  async #auditContent(name: string, { server, settings: { port = 0 } }: Listing): Promise<void> {
    const world = this.#world;
    const Kind = server.protocol === "etcd" ? EtcdProgram : ZookeeperProgram;
    if (!this.#programs.some((it) => it.server === server)) {
      this.#programs.push(...world.clusters.map((it) => new Kind(world, server, it, port)));
      server.mayFail = true;
    }
    const programs = this.#programs.filter((it) => it.server === server);
    for (const program of programs) {
      program.port = port;
      await world.eventually(recoveryMsMax, () =>
        program.step().catch((error: unknown) => (program.failed(error), Promise.reject(error))),
      );
    }
    for (const program of programs) await program.audit();
    server.mayFail = false;
    server.compactedAt = Math.min(server.compactedAt, server.now());
    const saved = { server, state: await programs[0]!.present() };
    this.#saved.push(saved);
    await this.#backup?.note(name, saved);
  }
}

function concerns(order: Order, name: string): boolean {
  return order.name === name || order.isBroad === true;
}
