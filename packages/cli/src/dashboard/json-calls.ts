import type { JsonCall } from "@meridian/dashboard";
import type { Channel } from "@meridian/transport";
import { AdminService } from "@meridian/wire";

import { usageError } from "../failure/command-error.ts";

/** Deadline sized for the slowest method, a leadership transfer. */
const deadlineMs = 30_000;

/** Methods of the service Admin, by their names in the proto file. */
const methods: ReadonlyMap<string, keyof typeof AdminService> = new Map(
  Object.entries(AdminService).map(([key, { path }]) => [
    path.slice(path.lastIndexOf("/") + 1),
    key as keyof typeof AdminService,
  ]),
);

/** Calls an admin API method on a node, using protobuf's JSON field names. */
export async function callJson(
  { node, method, request }: JsonCall,
  channelTo: (node: string) => Promise<Pick<Channel, "admin">>,
): Promise<object> {
  const known = methods.get(method);
  if (known === undefined) {
    throw usageError(`there is no method ${method}; there are ${[...methods.keys()].join(", ")}`);
  }
  return await (await channelTo(node)).admin(known, request, { deadlineMs });
}
