import { mayHold } from "@meridian/zones";
import type { TopologySource } from "../routing/topology-source.ts";
import type { PipelineContext } from "./pipeline-context.ts";
import { ClientPipeline } from "./pipeline.ts";

/**
 * Keeps a stream open while some zone refuses the caller's region. Nodes announce each new zone
 * table on their streams. A client refuses calls to such a zone without opening one, so it would
 * otherwise go on refusing them after the residency is lifted.
 */
export class ZoneAnnouncements {
  readonly #context: PipelineContext;
  readonly #topology: Pick<TopologySource, "directory" | "listen">;
  readonly #unlisten: () => void;
  #pipeline: ClientPipeline | undefined;

  constructor(context: PipelineContext, topology: Pick<TopologySource, "directory" | "listen">) {
    this.#context = context;
    this.#topology = topology;
    this.#unlisten = topology.listen(() => this.#followZones());
    this.#followZones();
  }

  /** Closes the stream, and opens no other. */
  close(): void {
    this.#unlisten();
    this.#release();
  }

  #followZones(): void {
    const { zones, callerRegion } = this.#topology.directory;
    const isRefused = zones.zones.some((it) => {
      return it.outside === "refused" && !mayHold(it, callerRegion);
    });
    if (isRefused) (this.#pipeline ??= this.#open()).attach();
    else this.#release();
  }

  #open(): ClientPipeline {
    const topology = this.#topology;
    return new ClientPipeline(this.#context, {
      name: topology.directory.region,
      hasSession: false,
      followsLeader: false,
      isKept: true,
      unavailable: "REGION_UNAVAILABLE",
      candidates: () => {
        return topology.directory.ways({ kind: "cluster", cluster: topology.directory.region });
      },
      whyPaused: () => undefined,
      isWatching: () => false,
    });
  }

  #release(): void {
    void this.#pipeline?.close();
    this.#pipeline = undefined;
  }
}
