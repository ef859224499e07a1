export {
  type Backend,
  type BackendChange,
  type BackendConnection,
  type BackendListener,
  type BackendNode,
  type BackendNote,
  type BackendPut,
  type BackendTransaction,
  type BackendWrite,
  type Committed,
  RefusedNodesError,
  type StoredNote,
  SupersededError,
} from "./backend.ts";
export { MemberBackends, type MemberBackendsOptions } from "./member-backends.ts";
export {
  defaultFailover,
  type FailoverPolicy,
  type OwnBackend,
  ownStore,
  rootPlans,
} from "./root-plan.ts";
