import type { Caller, CallOptions } from "@meridian/transport";
import type { Encodable, Method } from "@meridian/wire";
import type { AdminContext } from "./admin-context.ts";

/** Calls a method without an effect at a member of a cluster, which sees the original caller. */
export async function askAs<In, Out>(
  { connectionTo }: Pick<AdminContext, "connectionTo">,
  { cluster, address }: { readonly cluster: string; readonly address: string },
  caller: Caller,
  [method, request]: readonly [Method<In, Out>, Encodable<In>],
  { deadlineMs, signal = caller.signal }: CallOptions & { readonly deadlineMs: number },
): Promise<Out> {
  const connection = connectionTo(address);
  try {
    const bytes = method.request.encode(request);
    const options = { deadlineMs, signal, once: false };
    const answer = await connection.channel
      .passOn(cluster, caller)
      .call(method.path, bytes, options);
    return method.response.decode(answer);
  } finally {
    connection.release();
  }
}
