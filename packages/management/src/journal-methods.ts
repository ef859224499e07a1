import { editTable, type TableClient } from "@meridian/admin";
import { regionOfReceipt, restoreLoss } from "@meridian/client/procedures";
import type { Caller, ManagementHandlers } from "@meridian/transport";
import { unmatchedPath, validatePath } from "@meridian/tree";
import {
  Consistency,
  type Encodable,
  type IListJournalRequest,
  type ILostValue,
  type IRequest,
  type IResponse,
  type IStepOptions,
  type IWriteReceipt,
  MeridianError,
} from "@meridian/wire";
import type { TreeContext } from "./admin-context.ts";
import { CallerTree } from "./caller-tree.ts";
import { outageOf } from "./cut-off.ts";
import { type MergedPage, mergedPage } from "./region-pages.ts";

/** Timeout for regions other than the caller's, which may be cut off. */
const elsewhereMs = 2_000;

/** The Admin service's methods for what a partition leaves behind. */
export function journalMethods(
  context: TreeContext,
): Pick<ManagementHandlers, "listJournal" | "restoreJournalEntry" | "listProvisionalWrites"> {
  return {
    listJournal: (request, caller) => new Records(context, caller, request.options).losses(request),
    async restoreJournalEntry({ id, options }, caller) {
      const records = new Records(context, caller, options);
      const [entry] = (await records.losses({ id, path: "", limit: 1, after: "" })).entries;
      if (entry === undefined) throw noEntry(id);
      const { tree } = records;
      const editText = (path: string, edit: (text: string) => string) => editMap(tree, path, edit);
      await restoreLoss({ client: tree, router: tree, editText }, entry);
      return { entry, token: tree.token, isProvisional: tree.isProvisional };
    },
    async listProvisionalWrites({ id, options, ...paging }, caller) {
      const { entries, ...page } = await new Records(context, caller, options).receipts(id, paging);
      return { ...page, writes: entries };
    },
  };
}

type Paging = Pick<IListJournalRequest, "limit" | "after">;

/** The journals and the provisional writes of all regions, as one caller may see them. */
class Records {
  readonly tree: CallerTree;
  readonly #context: TreeContext;
  readonly #caller: Caller;
  /** The region by which residency judges the caller. */
  readonly #region: string;

  /** @throws {MeridianError} MOVED if records for the caller's region might not pass this node. */
  constructor(context: TreeContext, caller: Caller, options: IStepOptions | undefined) {
    this.tree = new CallerTree(context, caller, options);
    this.#context = context;
    this.#caller = caller;
    this.#region = caller.identity?.region ?? options?.region ?? "";
    const { tree, place } = context.node;
    if (!tree.isRestricted || ["", "any", place.region].includes(this.#region)) return;
    const cause = `a residency may keep the records for ${this.#region} out of ${place.region}`;
    throw new MeridianError("MOVED", `${cause}: call a node of ${this.#region}`, {
      hint: this.#region,
    });
  }

  async losses({
    path,
    id,
    ...paging
  }: Omit<IListJournalRequest, "options">): Promise<MergedPage<ILostValue>> {
    const fault = path === "" ? undefined : validatePath(path);
    if (fault !== undefined) throw new MeridianError("BAD_PATH", fault);
    const { directory, region: required } = this.tree;
    const ask = async (region: string, after: string, limit: number) => {
      const { losses } = await this.#ask(region, required, { losses: { path, id, limit, after } });
      return { more: false, omitted: [], ...losses, entries: losses?.losses ?? [] };
    };
    const bytesOf = (loss: ILostValue): number =>
      loss.data.byteLength + Buffer.byteLength(loss.path);
    const page = await mergedPage({ regions: directory.regions, required, ask, bytesOf }, paging);
    if (page.entries.length > 0 || paging.after !== "") return page;
    if (id !== "") throw noEntry(id);
    // An empty list must not pass for "nothing was lost".
    const unmatched = unmatchedPath(path, { templates: false });
    if (unmatched !== undefined) throw new MeridianError("BAD_ARGUMENTS", unmatched);
    return page;
  }

  async receipts(id: string, paging: Paging): Promise<MergedPage<IWriteReceipt>> {
    const { directory, region: near } = this.tree;
    const named = directory.regions.find((region) => region === regionOfReceipt(id));
    const required = named ?? near;
    const ask = async (region: string, after: string, limit: number) => {
      const { receipts } = await this.#ask(region, required, { receipts: { id, limit, after } });
      return { more: false, omitted: [], ...receipts, entries: receipts?.receipts ?? [] };
    };
    const bytesOf = ({ path, detail }: IWriteReceipt): number => Buffer.byteLength(path + detail);
    const regions = named === undefined ? directory.regions : [named];
    const page = await mergedPage({ regions, required, ask, bytesOf }, paging);
    if (id === "" || page.entries.length > 0) return page;
    throw new MeridianError("NO_NODE", `provisional write ${id} not found in any reachable region`);
  }

  async #ask(
    region: string,
    required: string,
    operation: Encodable<IRequest>,
  ): Promise<Partial<IResponse>> {
    const { node, others, connectionTo, clock } = this.#context;
    const asked = { ...operation, consistency: Consistency.REGIONAL };
    if (node.place.tier === "regional" && node.place.cluster === region) {
      return await this.tree.execute(asked);
    }
    const { identities = [], address, signal } = this.#caller;
    const call = { identities, address, request: { ...asked, region: this.#region } };
    const { stepMs } = this.tree;
    // The page must leave before the caller's deadline, even if another region stays silent.
    const limitMs = region === required ? stepMs : Math.min(elsewhereMs, stepMs / 2);
    const bounds = { deadlineAtMs: clock.nowMs() + limitMs, signal, isRepeatable: true };
    return await others.call(
      region,
      async (member, limits) => {
        const connection = connectionTo(member.address);
        const { response } = await connection.channel
          .forward(call, limits)
          .finally(() => connection.release());
        if (response?.error !== undefined) throw MeridianError.fromWire(response.error);
        return response ?? {};
      },
      {
        ...bounds,
        isRead: true,
        isLocal: true,
        isSilent: () => outageOf(this.#context, region) !== undefined,
      },
    );
  }
}

/** Edits a znode in an eventual zone by compare-and-set. */
async function editMap(
  tree: CallerTree,
  path: string,
  edit: (text: string) => string,
): Promise<void> {
  const nearest: TableClient = {
    get: () => tree.get(path, { consistency: "regional" }),
    create: (_, text) => tree.create(path, text, { parents: true }),
    set: (_, text, options) => tree.set(path, text, options),
  };
  await editTable(nearest, path, {}, (node) => edit(node?.text ?? ""), String);
}

function noEntry(id: string): MeridianError {
  return new MeridianError("NO_NODE", `entry ${id} not found in any reachable journal`);
}
