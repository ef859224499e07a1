import type { Report } from "@meridian/bench";
import { readText } from "@meridian/input";
import { readDocument } from "@meridian/input/document";
import * as z from "zod";

const figure = z.number().nullable();

const spread = z.looseObject({ min: z.number(), max: z.number(), pairs: z.number() }).nullable();

const row = z.looseObject({
  name: z.string(),
  title: z.string(),
  unit: z.string(),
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

const figuresWithOrigin = figures.extend({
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
});

/**
 * Reads the output of `bench compare -o json`. With `withOrigin`, it also requires the machine and
 * version details, which Markdown output includes.
 * @throws {ConfigError} with the position of any missing field.
 */
export function readReport(file: string, withOrigin: boolean): Report {
  const schema = withOrigin ? figuresWithOrigin : figures;
  return readDocument<unknown>(file, readText(file), schema) as Report;
}
