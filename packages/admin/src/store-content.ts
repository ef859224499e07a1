import {
  accountsName,
  authenticationIn,
  comparePaths,
  type ContentSource,
  isPrivate,
} from "@meridian/tree";
import {
  type Encodable,
  type IRestoreBegin,
  type IRestoreStoreRequest,
  type IRestoreStoreResponse,
  type IStore,
  type IStoreLease,
  type IStoreNode,
  isUnreachable,
  MeridianError,
} from "@meridian/wire";

/** A node of a store, with its path below the store's root. */
export type ContentNode = Encodable<IStoreNode> & { readonly path: string };

/** All that a store holds at one moment, from a backup, another store or etcd's snapshot. */
export interface StoreContent {
  readonly protocol: "etcd" | "zookeeper";
  /** The highest revision or zxid that the source's clients may have seen. */
  readonly revision: number;
  /** How many margins ZooKeeper's sequence counters skip. By default, none. */
  readonly sequenceGaps?: number | undefined;
  /** In any order, with the root and every parent. */
  readonly nodes: readonly ContentNode[];
  readonly leases: readonly IStoreLease[];
  /** The store that it comes from. The servers keep it as private and restricted as that. */
  readonly source?: ContentSource | undefined;
  /** Whether it comes from a store that it does not name. Only a choice lets that pass. */
  readonly hidesSource?: boolean | undefined;
}

/** The target and the dependencies of `sendContent` and `checkContent`. */
export interface SendingOptions {
  readonly name: string;
  /** The `id` of the store that is meant. The servers then refuse a later store of its name. */
  readonly storeId?: string | undefined;
  /** The settings of the store, if it is to be created. */
  readonly create?: Encodable<IStore> | undefined;
  /** Whether private content may go to other clients, or to etcd users that are refused now. */
  readonly acceptOpen?: boolean | undefined;
  /** Runs once the servers have begun. Unless it succeeds, a new store is not created. */
  readonly prepare?: (() => Promise<void>) | undefined;
  /** Random text of letters, digits and hyphens. */
  readonly id: string;
  /** Calls `Admin.RestoreStore` once. After a failure it should choose another node. */
  readonly call: (request: Encodable<IRestoreStoreRequest>) => Promise<IRestoreStoreResponse>;
  readonly pause: (ms: number) => Promise<void>;
  /** Cancels the restore before its commit, and stops waiting for it afterwards. */
  readonly signal?: AbortSignal | undefined;
  /** Called with the number of nodes that have passed a phase. */
  readonly onProgress?:
    | ((phase: "checking" | "sending" | "switching", nodes: number) => void)
    | undefined;
}

const partBytesMax = 512 * 1024;
const partLeasesMax = 2_000;
/** What a node counts for besides its path, data and access control list. */
const nodeBytes = 256;
const attemptsMax = 20;
const retryMs = 500;

/**
 * Makes content that of a store, and returns the store once it serves it.
 * @throws {MeridianError} UNKNOWN if the servers may still finish the restore.
 */
export async function sendContent(content: StoreContent, options: SendingOptions): Promise<IStore> {
  const { name, id, call, onProgress } = options;
  let parts = 0;
  let sent = 0;
  try {
    refuseUnheeded(content, await take({ begin: beginOf(content, options) }, options), options);
    await options.prepare?.();
    for (const part of partsOf(content)) {
      parts += 1;
      // oxlint-disable-next-line no-await-in-loop -- parts arrive in order
      await take({ part: { ...part, number: parts } }, options);
      onProgress?.("sending", (sent += part.nodes.length));
    }
    options.signal?.throwIfAborted();
  } catch (error) {
    // The servers cancel it themselves if this call fails too.
    await Promise.allSettled([call({ name, id, cancel: {} })]);
    throw error;
  }
  for (;;) {
    // oxlint-disable-next-line no-await-in-loop -- each call waits a second for the end
    const { store, nodesLeft } = await take({ commit: { parts } }, options).catch(inDoubt);
    if (store !== undefined) return store;
    onProgress?.("switching", content.nodes.length - nodesLeft);
  }
}

/**
 * Has the servers check content as `sendContent` would, and changes nothing.
 * @throws {MeridianError} what `sendContent` would throw before its commit.
 */
export async function checkContent(content: StoreContent, options: SendingOptions): Promise<void> {
  const byId = new Map(content.leases.map((it) => [it.id, it]));
  const begun = await take({ check: { begin: beginOf(content, options) } }, options);
  refuseUnheeded(content, begun, options);
  let { progress } = begun;
  for (const { nodes, leases } of partsOf(content)) {
    // The servers have not kept the leases of earlier parts.
    const owners = new Set(nodes.flatMap(({ lease = "" }) => byId.get(lease) ?? []));
    const part = { nodes, leases: [...leases, ...owners] };
    // oxlint-disable-next-line no-await-in-loop -- each check needs the last one's progress
    ({ progress } = await take({ check: { part, progress } }, options));
    options.onProgress?.("checking", progress?.nodes ?? 0);
  }
}

function beginOf(
  content: StoreContent,
  { create, acceptOpen }: SendingOptions,
): Encodable<IRestoreBegin> {
  const { protocol, revision, sequenceGaps, nodes } = content;
  const accounts = nodes.find(({ path }) => path === `/${accountsName}`)?.data;
  const hasAuthentication = accounts !== undefined && authenticationIn(accounts) !== "off";
  const isUnknown = content.hidesSource === true && create === undefined && acceptOpen !== true;
  const source = isUnknown ? undefined : { ...content.source, hasAuthentication };
  return { protocol, revision, sequenceGaps, source, create };
}

/** A node of the previous release ignores the source, and would open or spread its content. */
function refuseUnheeded(
  { source }: StoreContent,
  { knowsSource }: IRestoreStoreResponse,
  { name, create, acceptOpen }: SendingOptions,
): void {
  if (knowsSource || source === undefined || (!create && source.name === name)) return;
  const isChosen = acceptOpen === true || (create && (isPrivate(create) || create.allowAll));
  const isRestricted = source.residency !== undefined;
  if (!isRestricted && (!isPrivate(source) || isChosen === true)) return;
  const trait = isRestricted ? "has a residency" : "is private";
  const message = `the source ${trait}, which this node cannot heed: finish the upgrade first`;
  throw new MeridianError("UNSUPPORTED", message);
}

async function take(
  step: Encodable<IRestoreStoreRequest>,
  options: SendingOptions,
  attempt: number = 1,
): Promise<IRestoreStoreResponse> {
  const { name, storeId, id, acceptOpen, call, pause, signal } = options;
  signal?.throwIfAborted();
  try {
    return await call({ name, storeId, id, acceptOpen, ...step });
  } catch (error) {
    if (!isUnreachable(error) || attempt === attemptsMax) throw error;
    await pause(retryMs);
    return await take(step, options, attempt + 1);
  }
}

function* partsOf({
  nodes,
  leases,
}: StoreContent): Generator<Pick<StoreContent, "nodes" | "leases">> {
  for (let from = 0; from < leases.length; from += partLeasesMax)
    yield { nodes: [], leases: leases.slice(from, from + partLeasesMax) };
  const part: ContentNode[] = [];
  let bytes = 0;
  for (const node of nodes.toSorted((a, b) => comparePaths(a.path, b.path))) {
    const { path, data, access = "" } = node;
    const own = nodeBytes + 3 * (path + JSON.stringify(access)).length + (data?.byteLength ?? 0);
    if (part.length > 0 && bytes + own > partBytesMax) {
      yield { nodes: part.splice(0), leases: [] };
      bytes = 0;
    }
    part.push(node);
    bytes += own;
  }
  yield { nodes: part, leases: [] };
}

function inDoubt(cause: unknown): never {
  if (!isUnreachable(cause)) throw cause;
  const message = `the servers may still finish the restore: ${cause.description}`;
  throw new MeridianError("UNKNOWN", message, { cause });
}
