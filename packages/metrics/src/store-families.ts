import type { StoreUse } from "@meridian/control";
import type { Family, Sample } from "./family.ts";

/** What the stores use of a node. Callers are left out, because clients choose their names. */
export interface StoreFigures {
  readonly uses: readonly Use[];
  /** The time that each store's work has taken. */
  readonly busyMs: ReadonlyMap<string, number>;
}

type Use = Pick<StoreUse, "store" | "resource" | "count" | "share" | "refused" | "isAtLimit">;

/** The metrics of the ledger. */
export function storeFamilies(figures: StoreFigures | undefined): readonly Family[] {
  const { uses = [], busyMs = [] } = figures ?? {};
  const samplesOf = (field: Exclude<keyof Use, "store" | "resource">): Sample[] =>
    uses.map((use) => {
      return { labels: { store: use.store, resource: use.resource }, value: Number(use[field]) };
    });
  return [
    {
      name: "meridian_store_held",
      help:
        "Items that a store holds on this node; for `time`, its waiting requests. `store` is a " +
        "name, the root of a door in a node's file, or `(native)` for the native port.",
      type: "gauge",
      samples: samplesOf("count"),
    },
    {
      name: "meridian_store_share",
      help: "Fraction of this node's capacity for a resource that a store takes.",
      type: "gauge",
      samples: samplesOf("share"),
    },
    {
      name: "meridian_store_refused_total",
      help: "Times that this node refused a resource to a store, or took it back.",
      type: "counter",
      samples: samplesOf("refused"),
    },
    {
      name: "meridian_store_limited",
      help: "1 while a store is at its limit for a resource of this node.",
      type: "gauge",
      samples: samplesOf("isAtLimit"),
    },
    {
      name: "meridian_store_busy_seconds_total",
      help: "Time that the requests of a store have taken on this node's event loop.",
      type: "counter",
      samples: [...busyMs].map(([store, ms]) => ({ labels: { store }, value: ms / 1000 })),
    },
  ];
}
