import type { JsonCall } from "@meridian/dashboard";
import type { Channel } from "@meridian/transport";
import { AdminService } from "@meridian/wire";

import { usageError } from "../failure/command-error.ts";

/** Deadline sized for the slowest method, a leadership transfer. */
const deadlineMs = 30_000;

/**
 * The unary methods of the Admin service, by their names in the proto file. A bearer token would
 * outlast the user's access to the dashboard, so none is issued here.
 */
const methods: ReadonlyMap<string, keyof typeof AdminService> = new Map(
  Object.entries(AdminService)
    .filter(([key, { responseStream }]) => !responseStream && key !== "issueToken")
    .map(([key, { path }]) => [
      path.slice(path.lastIndexOf("/") + 1),
      key as keyof typeof AdminService,
    ]),
);

/** Read-only methods. Any method not listed here is treated as a mutation. */
const reading: ReadonlySet<keyof typeof AdminService> = new Set([
  "status",
  "topology",
  "quotas",
  "zones",
  "planZone",
  "sessions",
  "members",
  "doors",
  "events",
  "usage",
  "audit",
  "diagnostics",
  "platformStatus",
  "listQuotas",
] as const);

/** Whether a method of the admin API changes the platform. `callJson` refuses unknown methods. */
export function isChange(method: string): boolean {
  const known = methods.get(method);
  return known !== undefined && !reading.has(known);
}

/** Calls an admin API method on a node, using protobuf's JSON field names. */
export async function callJson(
  { node, method, request }: JsonCall,
  channelTo: (node: string) => Promise<Pick<Channel, "admin">>,
): Promise<object> {
  const known = methods.get(method);
  if (known === undefined) {
    throw usageError(
      `unknown method ${method}; available methods: ${[...methods.keys()].join(", ")}`,
    );
  }
  return await (await channelTo(node)).admin(known, request, { deadlineMs });
}
