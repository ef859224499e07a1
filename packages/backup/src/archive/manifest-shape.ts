import { parseJson } from "@meridian/tree";
import * as z from "zod";
import type { Manifest } from "./format.ts";

/** JSON has null in place of a number that is not finite. */
const number = z.number().nullable();
/** A time that a `Date` can hold. */
const time = z.number().min(0).max(8.64e15);
const path = z.string().startsWith("/");
const byName = (value: z.ZodType) => z.record(z.string(), value).optional();
const listOf = (fields: z.ZodRawShape) => z.array(z.object(fields));
const lifetime = { fromMs: number.optional(), untilMs: number.optional() };
const homes = listOf({ path, home: z.string(), ...lifetime });
const store = z.object({ id: z.string(), name: z.string(), root: path, home: z.string() });

/** What readers rely on, in the manifests of all releases. Other fields pass as they are. */
const shape = z.object({
  format: z.literal(1),
  id: z.string().regex(/^[^/\\.][^/\\]{0,254}$/),
  path,
  region: z.string().optional(),
  platform: z.string().optional(),
  startedMs: time,
  untilMs: time,
  isWhole: z.boolean(),
  segments: listOf({
    name: z.string().regex(/^\d{1,20}\.jsonl\.gz$/),
    sha256: z.string(),
    bytes: z.number().optional(),
    kind: z.enum(["snapshot", "changes"]),
    fromMs: time,
    toMs: time,
  }),
  incarnations: byName(number),
  followed: byName(number),
  indexes: byName(number),
  savedIndexes: byName(number),
  coveredMs: byName(number),
  changedMs: byName(number),
  running: byName(z.object({})),
  jumps: byName(listOf({ index: number, offset: number })),
  lacks: listOf({ path, residency: z.array(z.string()), coveredMs: byName(number) }).optional(),
  homes: homes.optional(),
  stores: z.array(store).optional(),
  surroundings: listOf({
    path,
    zones: listOf({ prefix: path }),
    ancestors: listOf({ path }),
  }).optional(),
  layout: z
    .object({
      zones: homes,
      stores: listOf({ path, name: z.string(), id: z.string(), ...lifetime }),
      switches: listOf({ path, ...lifetime }),
      seals: listOf({ path, ...lifetime }).optional(),
      resyncs: listOf({ cluster: z.string(), ...lifetime }),
      nonRegions: z.array(z.string()),
    })
    .optional(),
});

/** Parses a manifest. Returns undefined if it is damaged, which no checksum would show. */
export function parseManifest(content: Buffer | undefined): Manifest | undefined {
  const manifest = parseJson(String(content));
  return shape.safeParse(manifest).success ? (manifest as Manifest) : undefined;
}
