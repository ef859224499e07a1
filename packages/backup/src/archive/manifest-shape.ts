import { parseJson } from "@meridian/tree";
import * as z from "zod";
import type { Layout, Manifest, Surroundings } from "./format.ts";

/** A check for each field, so that none can be added without one. */
type FieldsOf<Described> = Record<keyof Described, z.ZodType>;

/** JSON has null in place of a number that is not finite. */
const number = z.number().nullable();
/** A time that a `Date` can hold. */
const time = z.number().min(0).max(8.64e15);
const path = z.string().startsWith("/");
const flag = z.boolean().optional();
const byName = (value: z.ZodType) => z.record(z.string(), value).optional();
const listOf = (fields: z.ZodRawShape) => z.array(z.object(fields));
const lifetime = { fromMs: number.optional(), untilMs: number.optional() };
const homes = listOf({ path, home: z.string(), ...lifetime });
const store = z.object({ id: z.string(), name: z.string(), root: path, home: z.string() });

const layout = z.object({
  zones: homes,
  stores: listOf({ path, name: z.string(), id: z.string(), ...lifetime }),
  switches: listOf({ path, ...lifetime }),
  seals: listOf({ path, ...lifetime }).optional(),
  resyncs: listOf({ cluster: z.string(), ...lifetime }),
  nonRegions: z.array(z.string()),
  platform: z.string().optional(),
  firstTableMs: number.optional(),
  lastTableMs: number.optional(),
} satisfies FieldsOf<Layout>);

const surroundings = z.object({
  path,
  zones: listOf({ prefix: path, residency: z.array(z.string()).optional() }),
  ancestors: listOf({ path, access: listOf({}).optional() }),
  store: store.optional(),
  authentication: z.record(z.string(), z.unknown()),
  hasRules: flag,
  isUnknown: flag,
  untilMs: number.optional(),
} satisfies FieldsOf<Surroundings>);

/** The manifests of all releases. Unknown fields pass as they are. */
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
  surroundings: z.array(surroundings).optional(),
  layout: layout.optional(),
  recordedIncarnation: number.optional(),
  openUntilMs: number.optional(),
  endedBy: z.string().optional(),
  lost: z.enum(["missing", "damaged"]).optional(),
  isPart: flag,
  isLeaderless: flag,
  isDeleted: flag,
  isArchived: flag,
} satisfies FieldsOf<Manifest>);

/** Parses a manifest. Returns undefined if it is damaged, which no checksum would show. */
export function parseManifest(content: Buffer | undefined): Manifest | undefined {
  const manifest = parseJson(String(content));
  return shape.safeParse(manifest).success ? (manifest as Manifest) : undefined;
}
