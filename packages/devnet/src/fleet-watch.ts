import type { ClientTls } from "@meridian/transport";
import type { IStatusResponse } from "@meridian/wire";

import { HealthProbe } from "./health.ts";
import type { PlacedNode } from "./layout.ts";

/** The part of a node connection that status polling needs. */
export interface StatusSource {
  status(options: { readonly deadlineMs: number }): Promise<IStatusResponse>;
  close(): void;
}

/** A node's latest poll result. `status` is undefined if the node did not respond. */
export interface NodeState {
  readonly node: PlacedNode;
  readonly status: IStatusResponse | undefined;
  /** Whether the node's health service reports SERVING. */
  readonly serving: boolean;
}

/** Deadline for each request. A node that takes longer is not considered ready. */
const deadlineMs = 1_000;

/** Polls the status and health of every node through its public gRPC API. */
export class FleetWatch {
  readonly #sources: readonly {
    readonly node: PlacedNode;
    readonly source: StatusSource;
    readonly health: HealthProbe;
  }[];

  constructor(
    nodes: readonly PlacedNode[],
    open: (address: string) => StatusSource,
    tls?: ClientTls,
  ) {
    this.#sources = nodes.map((node) => ({
      node,
      source: open(node.address),
      health: new HealthProbe(node.address, tls),
    }));
  }

  /** Polls every node once, skipping those already healthy in `known`. Never rejects. */
  look(known: readonly NodeState[] = []): Promise<readonly NodeState[]> {
    const well = new Map(known.filter(isWell).map((state) => [state.node.name, state]));
    return Promise.all(
      this.#sources.map(async ({ node, source, health }) => {
        const earlier = well.get(node.name);
        if (earlier !== undefined) return earlier;
        const [status, serving] = await Promise.all([
          source.status({ deadlineMs }).catch(() => undefined),
          health.check(deadlineMs),
        ]);
        return { node, status, serving };
      }),
    );
  }

  /** Fetches every node's status, without a health check. Never rejects. */
  statuses(): Promise<readonly NodeState[]> {
    return Promise.all(
      this.#sources.map(async ({ node, source }) => {
        const status = await source.status({ deadlineMs }).catch(() => undefined);
        return { node, status, serving: status !== undefined };
      }),
    );
  }

  close(): void {
    for (const { source, health } of this.#sources) {
      source.close();
      health.close();
    }
  }
}

/** The reasons why a platform is not ready, each prefixed with a node name. */
export interface Waiting {
  /** Nodes that are not serving. */
  readonly serving: readonly string[];
  /** Nodes that are serving, but whose view of other regions or of a backend is still stale. */
  readonly settling: readonly string[];
}

/** Lists one reason for each node that is not ready. */
export function waitingFor(states: readonly NodeState[]): Waiting {
  const tell = (why: (state: NodeState) => string | undefined): readonly string[] =>
    states.flatMap((state) => {
      const reason = why(state);
      return reason === undefined ? [] : [`${state.node.name} ${reason}`];
    });
  const settling = tell((state) => (whyNotServing(state) ? undefined : whyNotSettled(state)));
  return { serving: tell(whyNotServing), settling };
}

/** Whether a node is serving and has a fresh view of other regions. */
function isWell(state: NodeState): boolean {
  return whyNotServing(state) === undefined && whyNotSettled(state) === undefined;
}

function whyNotServing({ status, serving }: NodeState): string | undefined {
  if (status === undefined) return "is not responding";
  // An operator removed the node from its group, so it no longer serves clients.
  if (status.state === "removed") return undefined;
  if (status.role !== "edge" && status.leader === "") return "has no leader";
  return serving ? undefined : "is not serving yet";
}

function whyNotSettled({ status }: NodeState): string | undefined {
  if (status === undefined || status.state === "removed") return undefined;
  const { mirrors, partitionState } = status;
  const cut = mirrors.find(({ connected }) => !connected);
  if (cut !== undefined) return `has no fresh mirror of ${cut.origin}`;
  const late = status.backends.find(({ state }) => state !== "connected");
  if (late !== undefined) return `is waiting for ${late.name}`;
  if (partitionState !== "" && partitionState !== "CONNECTED") {
    return `is ${partitionState.toLowerCase()}`;
  }
  return undefined;
}
