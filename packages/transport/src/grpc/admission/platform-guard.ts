import type {
  Metadata,
  ServiceDefinition,
  StatusObject,
  UntypedServiceImplementation as Handlers,
} from "@grpc/grpc-js";
import { AdminService, MeridianError } from "@meridian/wire";
import { statusOf } from "../status.ts";

/** The metadata key in which a caller sends its platform id. */
export const platformKey = "meridian-platform";

/** The Admin methods. Witnesses serve them too, but never learn the platform id. */
const adminPaths: ReadonlySet<string> = new Set(
  Object.values(AdminService).map(({ path }) => path),
);

/** What a guard uses of a call. */
export interface Call {
  readonly metadata: Metadata;
  emit(event: "error", status: Partial<StatusObject>): unknown;
  once(event: "cancelled", listener: () => void): unknown;
}

/** The handler of any kind of method. Only those with a single response have a callback. */
export type Handler = (call: Call, callback?: (status: Partial<StatusObject>) => void) => void;

/**
 * Wraps handlers so that they reject callers from another platform, which reach this node at a
 * reused address. To such a caller the node appears unavailable, so the caller tries its other
 * nodes. While `own` is "", a caller that sends a platform id receives no data either: the node may
 * belong to a platform that is still bootstrapping.
 */
export function ofOwnPlatform(
  definition: ServiceDefinition,
  handlers: Handlers,
  own: () => string,
): Handlers {
  const guarded = Object.entries(handlers).map(([name, handler]) => {
    const isAdmin = adminPaths.has(definition[name]?.path ?? "");
    const guard: Handler = (call, callback) => {
      const [theirs] = call.metadata.get(platformKey);
      const refusal = theirs === undefined ? undefined : refuse(String(theirs), own(), isAdmin);
      if (refusal === undefined) (handler as unknown as Handler)(call, callback);
      else refuseCall(call, callback, refusal);
    };
    return [name, guard];
  });
  return Object.fromEntries(guarded) as Handlers;
}

/** Ends a call with a refusal. */
export function refuseCall(
  call: Call,
  callback: Parameters<Handler>[1],
  refusal: MeridianError,
): void {
  if (callback === undefined) call.emit("error", statusOf(refusal));
  else callback(statusOf(refusal));
}

function refuse(theirs: string, own: string, isAdmin: boolean): MeridianError | undefined {
  if (theirs === own || (own === "" && isAdmin)) return undefined;
  const message =
    own === ""
      ? "the node has not determined its platform yet"
      : `the node at this address belongs to another platform (${own}): correct the ` +
        "address, or restart the caller if the platform was replaced on purpose";
  return new MeridianError("REGION_UNAVAILABLE", message);
}
