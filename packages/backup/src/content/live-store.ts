import type { Inventory, Meridian, Position } from "@meridian/client";
import { hasCode } from "@meridian/input";
import { isWithin, joinPath, shownAt, sourceOf, switchMark } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import { lackInWords } from "../lacks.ts";
import { recordOf } from "../recording.ts";
import type { Content, ContentOptions } from "./content.ts";
import { hasContent, type KnownStore, presentStores } from "./known-stores.ts";
import { StoreReplay } from "./store-replay.ts";

type Client = Pick<Meridian, "get" | "exists" | "changes">;

/** How often the reading may start over. */
const snapshotsMax = 5;

interface LiveOptions extends ContentOptions {
  /** Stops the reading, which then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** How long the store's home may be silent. By default, 30 s. */
  readonly silenceMsMax?: number | undefined;
}

/**
 * Reads a running store at one moment during this call.
 * @throws {MeridianError} NO_NODE without such a store; STALE if it moves or is restored meanwhile.
 */
export async function contentOfStore(
  meridian: Client,
  name: string,
  options: LiveOptions = {},
): Promise<Content & { readonly store: KnownStore }> {
  const store = await storeNamed(meridian, name);
  // No ACL hides a znode that does not exist.
  const { receipt } = await meridian.exists(joinPath(store.root, switchMark), {
    consistency: "strict",
  });
  const { nodes, revision } = await readUpTo(meridian, store, receipt.position, options).catch(
    (error: unknown) => {
      throw hasCode(error, "RESIDENCY_DENIED") && store.residency ? restricted(store) : error;
    },
  );
  const after = await storeNamed(meridian, name);
  if (nodes.isSwitching || !nodes.hasRoot || after.id !== store.id || after.move !== store.move)
    throw unsettled(store);
  const content = await nodes.finish(options);
  return { ...content, store, source: sourceOf(store), revision, sequenceGaps: 0 };
}

async function storeNamed(meridian: Client, name: string): Promise<KnownStore> {
  const store = (await presentStores(meridian)).find((it) => it.name === name && hasContent(it));
  if (store === undefined)
    throw new MeridianError("NO_NODE", `there is no store ${name}; see \`meridian store ls\``);
  if (store.foreignZone === undefined) return store;
  const message = `store ${name} has no single moment: move ${store.foreignZone} to ${store.home}`;
  throw new MeridianError("UNSUPPORTED", message);
}

/** The member that sends the snapshot may lag, so its changes follow until it is `current`. */
async function readUpTo(
  meridian: Client,
  store: KnownStore,
  current: Position,
  { signal, silenceMsMax = 30_000 }: LiveOptions,
): Promise<{ readonly nodes: StoreReplay; readonly revision: number }> {
  const { root, home } = store;
  if (current.cluster !== home) throw unsettled(store);
  let inventory: Pick<Inventory, "withheld" | "numberings"> = { withheld: [], numberings: [] };
  let nodes = new StoreReplay(store);
  let snapshots = 0;
  const stream = meridian.changes({
    from: "start",
    prefix: root,
    cluster: home,
    complete: true,
    bookmarkMs: 0,
    signal,
    onInventory: (latest) => (inventory = latest),
    onSilence: (silentMs) => silentMs >= silenceMsMax && stream.close(),
  });
  for await (const { kind, changes, resumeFrom } of stream) {
    const [lack] = inventory.withheld;
    if (lack !== undefined) throw lacking(store, lack);
    const { jumps = [] } = inventory.numberings.find(({ origin }) => origin === home) ?? {};
    if (kind === "snapshot") nodes = new StoreReplay(store);
    if (kind === "snapshot" && (snapshots += 1) > snapshotsMax) throw interrupted(store);
    const own = changes.filter(({ path }) => isWithin(path, root)).map(recordOf);
    nodes.apply(own, { jumps, snapshotOf: kind === "snapshot-part" ? "home" : undefined });
    const [reached] = resumeFrom;
    if (reached === undefined) continue;
    if (reached.incarnation !== current.incarnation) throw unsettled(store);
    if (reached.index >= current.index) return { nodes, revision: shownAt(jumps, reached.index) };
  }
  signal?.throwIfAborted();
  const message = `${home} has not responded for ${silenceMsMax} ms; see \`meridian status\``;
  throw new MeridianError("DEADLINE", message);
}

function lacking(store: KnownStore, lack: Inventory["withheld"][number]): MeridianError {
  if (lack.cause !== "caller") return unsettled(store);
  return new MeridianError("RESIDENCY_DENIED", `cannot read ${lackInWords(lack, store.home)}`);
}

function restricted(store: KnownStore): MeridianError {
  const { root: path, home, residency = [] } = store;
  return lacking(store, { path, home, residency: [...residency], cause: "caller" });
}

function interrupted({ name, home }: KnownStore): MeridianError {
  return new MeridianError(
    "STALE",
    `the stream of store ${name} keeps breaking: see the logs of ${home}`,
  );
}

function unsettled({ name }: KnownStore): MeridianError {
  return new MeridianError("STALE", `store ${name} is moving or getting new content: try again`);
}
