import {
  type AdminService,
  type IDiagnosticsResponse,
  type IDoorsResponse,
  type IEventsResponse,
  type IStoresResponse,
  MeridianError,
} from "@meridian/wire";
import type { FleetStatus } from "../fleet-status.ts";
import { fleetHealth } from "../health/fleet-health.ts";
import type { NodeView } from "../node-view.ts";
import { withListedText } from "./listed-text.ts";
import { reportedEvent, reportFields } from "./report-fields.ts";

type Method = keyof typeof AdminService;

/** Calls a method of the admin API on a node, within a deadline. */
type Ask = (node: NodeView, method: Method, request: object) => Promise<object>;

/** A question that a node did not answer. */
export interface Unanswered {
  readonly node: string;
  /** The method. After `status`, the node was asked nothing more. */
  readonly method: Method;
  /** The error's code, such as DEADLINE. */
  readonly code: string;
}

/** The state of a platform, without keys, values or secrets. */
export interface BugReport {
  /** The text of each file, by its relative path. */
  readonly files: ReadonlyMap<string, string>;
  readonly unanswered: readonly Unanswered[];
}

/** Turns an answer into files. */
type Filing = (answer: never) => Readonly<Record<string, unknown>>;

/** What each node is asked, beside its status. */
const questions: readonly (readonly [Method, object, Filing])[] = [
  ["diagnostics", {}, diagnosticFiles],
  ["members", {}, (it) => ({ "members.json": withListedText(it, reportFields.members) })],
  ["doors", {}, (it) => ({ "doors.json": withListedText(counted(it), reportFields.doors) })],
  ["usage", { growth: true }, (it) => ({ "usage.json": withListedText(it, reportFields.usage) })],
  ["events", {}, ({ events }: IEventsResponse) => ({ "events.json": events.map(reportedEvent) })],
];

/** The number of nodes that are asked at a time. */
const nodesAtOnce = 16;
/** The number of members that are asked for the stores, one after the other, until one answers. */
const storeTriesMax = 3;

/** Asks the nodes of a fleet for what a bug report needs. `onNode` is called after each node. */
export async function bugReport(
  fleet: FleetStatus,
  ask: Ask,
  onNode: () => void,
): Promise<BugReport> {
  const nodes = fleet.nodes.map((view) => {
    return { ...view, status: withListedText(view.status, reportFields.status) };
  });
  const report = new Collection(ask);
  // Findings quote the status, so they are derived from what is left of it.
  report.add("", {
    "health.json": fleetHealth({ ...fleet, nodes }),
    "zones.json": withListedText(fleet.zones ?? [], reportFields.zones),
  });
  const waiting = nodes.values();
  const work = async (): Promise<void> => {
    for (const node of waiting) await report.addNode(node).then(onNode);
  };
  await Promise.all([report.addStores(nodes), ...Array.from({ length: nodesAtOnce }, work)]);
  return { files: report.files, unanswered: report.unanswered };
}

class Collection {
  readonly files = new Map<string, string>();
  readonly unanswered: Unanswered[] = [];
  readonly #ask: Ask;

  constructor(ask: Ask) {
    this.#ask = ask;
  }

  add(folder: string, files: Readonly<Record<string, unknown>>): void {
    for (const [name, content] of Object.entries(files)) {
      const text = typeof content === "string" ? content : `${JSON.stringify(content, null, 2)}\n`;
      this.files.set(`${folder}${name}`, text);
    }
  }

  async addNode(view: NodeView): Promise<void> {
    const { node, role, status, error } = view;
    if (status === undefined) {
      this.unanswered.push({ node, method: "status", code: codeOf(error) });
      return;
    }
    const folder = `nodes/${encodeURIComponent(node)}/`;
    this.add(folder, { "status.json": status });
    for (const [method, request, filesOf] of questions) {
      if (method === "members" && role === "edge") continue;
      try {
        this.add(folder, filesOf((await this.#ask(view, method, request)) as never));
      } catch (failure) {
        this.unanswered.push({ node, method, code: codeOf(failure) });
      }
    }
  }

  async addStores(nodes: readonly NodeView[]): Promise<void> {
    const holders = nodes.filter(({ role, status }) => status && /-(voter|observer)$/.test(role));
    const leadersFirst = holders.toSorted(
      (a, b) => Number(b.status?.state === "leader") - Number(a.status?.state === "leader"),
    );
    const failures: Unanswered[] = [];
    for (const view of leadersFirst.slice(0, storeTriesMax)) {
      try {
        const { stores } = (await this.#ask(view, "stores", {
          withRemoved: true,
        })) as IStoresResponse;
        return this.add("", { "stores.json": withListedText(stores, reportFields.stores) });
      } catch (failure) {
        failures.push({ node: view.node, method: "stores", code: codeOf(failure) });
      }
    }
    this.unanswered.push(...failures);
  }
}

/** The node has left the secrets out, so that no caller of the method receives them. */
function diagnosticFiles({ runtime, configuration, metrics }: IDiagnosticsResponse) {
  return {
    "runtime.json": JSON.parse(runtime) as unknown,
    "configuration.json": JSON.parse(configuration) as unknown,
    "metrics.txt": metrics,
  };
}

/** Replaces the clients of each door by their number. */
function counted(answer: IDoorsResponse): object {
  return { ...answer, doors: answer.doors.map((it) => ({ ...it, clients: it.clients.length })) };
}

function codeOf(failure: unknown): string {
  return failure instanceof MeridianError ? failure.code : "INTERNAL";
}
