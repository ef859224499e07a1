import { faultOfAddress, parseSource, sourceForm, usualTarget } from "@meridian/connectors/address";
import * as z from "zod";

import { filePath, pathPrefix } from "./path-schema.ts";
import type { BackendConfig, BackendPolicy } from "./settings.ts";

/** One entry of `backend` in a node's configuration. */
export const backendSchema: z.ZodType<BackendConfig> = z.strictObject({
  address: z
    .string()
    .superRefine((text, context) => {
      if (isStore(text)) return;
      const fault = faultOfAddress(text);
      const message = fault ?? `${sourceForm}, or meridian`;
      context.addIssue({ code: "custom", message, params: { rule: fault !== undefined } });
    })
    .describe(
      "URL of the system, starting with `etcd://`, `zookeeper://` or `consul://`; or `meridian` " +
        "for the region's own log.",
    ),
  root: pathPrefix.optional().describe("Subtree that holds the backend's data."),
  auth: filePath
    .optional()
    .describe(
      "File with credentials: `USER:PASSWORD` (etcd), `digest:USER:PASSWORD` (ZooKeeper) or a " +
        "token (Consul).",
    ),
  tls: z
    .strictObject({
      authority: filePath.describe("CA certificate for verifying the backend's servers."),
      certificate: filePath.optional().describe("Client certificate."),
      key: filePath.optional().describe("Private key of the client certificate."),
    })
    .optional()
    .describe("Connects to the backend over TLS."),
  acceptOpen: z
    .boolean()
    .optional()
    .describe(
      "Attaches a backend that needs credentials even if its root is open to every client.",
    ),
  overwrite: z
    .boolean()
    .optional()
    .describe("Attaches a standby even if that overwrites data that it has."),
  acks: z
    .literal("async")
    .optional()
    .describe(
      "Keeps accepting writes while the backend is down, " +
        "as if `meridian` were the last entry in the list.",
    ),
});

const list = z
  .array(backendSchema)
  .min(1)
  .max(16)
  .superRefine((stores, context) => {
    for (const [place, { address }] of stores.entries()) {
      const isRepeated = stores.findIndex((other) => other.address === address) < place;
      if (!isRepeated || address === "meridian") continue;
      const message = "this address is listed twice; a backend can have only one root";
      context.addIssue({
        code: "custom",
        path: [place, "address"],
        message,
        params: { rule: true },
      });
    }
  });

/** A single store or a list of stores. A zod union would lose the paths in its errors. */
export const backendsSchema: z.ZodType<BackendConfig[]> = z
  .unknown()
  .transform((value, context): BackendConfig[] => {
    const { data, error } = (Array.isArray(value) ? list : backendSchema).safeParse(value);
    for (const issue of error?.issues ?? []) {
      context.issues.push({ ...issue, input: value } as (typeof context.issues)[number]);
    }
    return data === undefined ? [] : [data].flat();
  });

/** The `backendPolicy` section of a node's configuration. */
export const backendPolicySchema: z.ZodType<BackendPolicy> = z.strictObject({
  latencyMs: z
    .int()
    .min(500)
    .max(600_000)
    .exactOptional()
    .describe("Fails over when the primary backend has not responded for this long."),
  errors: z
    .int()
    .min(1)
    .exactOptional()
    .describe("Fails over after this many failed connections within `dwellMs`."),
  dwellMs: z
    .int()
    .min(1_000)
    .max(86_400_000)
    .exactOptional()
    .describe("Minimum time between failovers, and before failing back."),
  dryRun: z
    .boolean()
    .exactOptional()
    .describe("Only reports a failover as an event, without performing it."),
});

/** Finds the entries for `meridian` that never take over, since no backend has their root. */
export function* unmatchedRoots(
  entries: readonly BackendConfig[],
  region: string,
): Iterable<{ readonly path: (string | number)[]; readonly message: string }> {
  const roots = entries
    .filter(({ address }) => address !== "meridian" && isStore(address))
    .map(({ address, root }) => root ?? usualTarget(parseSource(address), region));
  for (const [place, { address, root }] of entries.entries()) {
    const isMatched = root === undefined || roots.length === 0 || roots.includes(root);
    if (address !== "meridian" || isMatched) continue;
    const message = `no backend has this root: use ${[...new Set(roots)].join(" or ")}`;
    yield { path: ["backend", place, "root"], message };
  }
}

function isStore(text: string): boolean {
  try {
    return text === "meridian" || parseSource(text).servers.length > 0;
  } catch {
    return false;
  }
}
