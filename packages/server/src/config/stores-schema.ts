import {
  bytesOf,
  capForms,
  capOf,
  type CapUnit,
  type CompactionMode,
  compactionModes,
  durationForm,
  millisecondsOf,
  retentionForms,
  retentionOf,
  sizeForm,
} from "@meridian/input";
import * as z from "zod";

import { pathPrefix } from "./path-schema.ts";
import { scalar } from "./value-schema.ts";

/** A store that a configuration declares. The keys are the flags of `meridian store create`. */
export interface StoreConfig {
  readonly protocol: "etcd" | "zookeeper";
  readonly port: number;
  readonly home?: string | undefined;
  readonly quota?: string | undefined;
  readonly root?: string | undefined;
  readonly allow?: readonly string[] | undefined;
  readonly allowAll?: boolean | undefined;
  readonly ownTls?: boolean | undefined;
  readonly clientCerts?: "required" | "none" | undefined;
  readonly plainText?: boolean | undefined;
  readonly deletionProtection?: boolean | undefined;
  readonly strictReads?: "local" | "owner" | undefined;
  readonly watchProgress?: string | undefined;
  readonly autoCompactionMode?: CompactionMode | undefined;
  readonly autoCompactionRetention?: string | undefined;
  readonly sasl?: boolean | undefined;
  readonly superUser?: string | undefined;
  readonly superDigest?: string | undefined;
  readonly maxShare?: string | undefined;
  readonly maxConnections?: string | undefined;
  readonly maxWatches?: string | undefined;
}

const name = z
  .string()
  .refine(
    (text) => /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/.test(text),
    "a name of lower-case letters, digits and dashes (at most 63)",
  )
  .meta({ title: "name" });

const cap = (unit: CapUnit) =>
  scalar(capForms[unit], (text) => capOf(text, unit) !== undefined).optional();

/** The `stores` section of a node's configuration. */
export const storesSchema: z.ZodType<Readonly<Record<string, StoreConfig>>> = z.record(
  name,
  z
    .strictObject({
      protocol: z.enum(["etcd", "zookeeper"]).describe("What its clients speak."),
      port: z.int().min(1).max(65_535).describe("Port of its doors, one of `doors.ports`."),
      home: z.string().optional().describe("Its first home: a region, a group or `global`."),
      quota: scalar(sizeForm, (text) => text === "none" || (bytesOf(text) ?? 0) > 0)
        .optional()
        .describe("Maximum size of its keys and values, such as `2GiB`, or `none`."),
      root: pathPrefix
        .optional()
        .describe("Subtree that holds its data. Defaults to `/stores/NAME`."),
      allow: z
        .array(z.string().min(1))
        .optional()
        .describe("Common names or identities of the certificates that may connect."),
      allowAll: z
        .boolean()
        .optional()
        .describe("Admits every certificate. With TLS, a store needs this, `allow` or `ownTls`."),
      ownTls: z.boolean().optional().describe("Whether it uses the files in `doors.certificates`."),
      clientCerts: z
        .enum(["required", "none"])
        .optional()
        .describe("Whether its TLS clients need a certificate. By default, they do."),
      plainText: z
        .boolean()
        .optional()
        .describe("Whether its doors use no TLS, even on nodes that have it."),
      deletionProtection: z
        .boolean()
        .optional()
        .describe("Whether the servers refuse to remove it, or to restore over it."),
      strictReads: z
        .enum(["owner", "local"])
        .optional()
        .describe("Where its linearizable reads are served, as for a zone."),
      watchProgress: scalar(durationForm, (text) => (millisecondsOf(text) ?? 0) > 0)
        .optional()
        .describe("etcd: interval of progress notifications, such as `5s`."),
      autoCompactionMode: z
        .enum(compactionModes)
        .optional()
        .describe("etcd: whether it is compacted by age, which is the default, or by count."),
      autoCompactionRetention: scalar(retentionForms.periodic, () => true)
        .optional()
        .describe("etcd: time or revisions to keep, or `0` for off. A new store keeps `1h`."),
      sasl: z
        .boolean()
        .optional()
        .describe(
          "ZooKeeper: whether the users of `NAME.sasl` in `doors.certificates` may log in.",
        ),
      superUser: z.string().optional().describe("ZooKeeper: SASL user that bypasses ACLs."),
      superDigest: z
        .string()
        .optional()
        .describe("ZooKeeper: digest identity that bypasses ACLs, as `USER:HASH`."),
      maxShare: cap("percent").describe("Cap on its share of each node, such as `25%`, or `none`."),
      maxConnections: cap("count").describe("Cap on its connections at each node, or `none`."),
      maxWatches: cap("count").describe("Cap on its watches at each node, or `none`."),
    })
    .superRefine(({ autoCompactionMode: mode, autoCompactionRetention: text }, context) => {
      if ((text ?? mode) === undefined || retentionOf(text ?? "", mode) !== undefined) return;
      const message = retentionForms[mode ?? "periodic"];
      context.addIssue({ code: "custom", path: ["autoCompactionRetention"], message });
    }),
);
