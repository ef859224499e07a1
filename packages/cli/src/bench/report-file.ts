import { failoverColumns, type RegionReport, type Report } from "@meridian/bench";
import { readText } from "@meridian/input";
import { readDocument } from "@meridian/input/document";
import * as z from "zod";

const figure = z.number().nullable();

const spread = z.looseObject({ min: z.number(), max: z.number(), pairs: z.number() }).nullable();

/** A report holds results and no settings, so any value may be empty. */
const reading = { mayBeEmpty: [/./] };

const row = z.looseObject({
  name: z.string(),
  title: z.string(),
  unit: z.string(),
  state: z.enum(["fresh", "sustained"]).optional(),
  meridian: figure,
  zookeeper: figure,
  etcd: figure,
  floor: figure.optional(),
  ratios: z.looseObject({ zookeeper: figure, etcd: figure }),
  spreads: z.looseObject({ zookeeper: spread, etcd: spread }).optional(),
  processorUs: z
    .looseObject({ meridian: figure, zookeeper: figure, etcd: figure, floor: figure.optional() })
    .optional(),
  goal: z.string(),
  met: z.boolean().nullable(),
  reasons: z.record(z.string(), z.string()).optional(),
  samples: z.record(z.string(), z.array(z.looseObject({ details: z.looseObject({}) }))).optional(),
});

const figures = z.looseObject({ rows: z.array(row), overrides: z.array(z.string()).optional() });

const origin = {
  machine: z.looseObject({
    processor: z.string(),
    cores: z.number(),
    memoryBytes: z.number(),
    system: z.string(),
  }),
  date: z.string(),
  rounds: z.number(),
  seconds: z.number(),
  versions: z.record(z.string(), z.string()),
};

const figuresWithOrigin = figures.extend(origin);

const cell = z.union([
  z.looseObject({ value: z.number() }),
  z.looseObject({ failure: z.string() }),
]);

const regionFigures = z.looseObject({
  ...origin,
  columns: z.array(z.enum(failoverColumns)),
  rows: z.array(
    row
      .pick({ name: true, title: true, unit: true })
      .extend({ from: z.string(), distanceMs: figure, cells: z.record(z.string(), cell) }),
  ),
});

/**
 * Reads the output of `bench compare -o json`. With `withOrigin`, it also requires the machine and
 * version details, which Markdown output includes.
 * @throws {ConfigError} with the position of any missing field.
 */
export function readReport(file: string, withOrigin: boolean): Report {
  const schema = withOrigin ? figuresWithOrigin : figures;
  return readDocument<unknown>(file, readText(file), schema, reading) as Report;
}

/**
 * Reads the output of `bench compare --regions -o json`.
 * @throws {ConfigError} with the position of any missing field.
 */
export function readRegionReport(file: string): RegionReport {
  return readDocument<unknown>(file, readText(file), regionFigures, reading) as RegionReport;
}
