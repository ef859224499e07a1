// Migrations from a region's own backend, and switches between backends. Loads no connector.
export {
  askAuthority,
  backendsOf,
  handOver,
  type RegionBackend,
  type RootChoice,
} from "./backends/authority.ts";
export {
  backendOf,
  ownStore,
  stateNow,
  visibleBackends,
  wholeBackendOf,
} from "./backends/source-backend.ts";
