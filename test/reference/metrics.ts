import { faultKinds, storeAlarmKinds } from "@meridian/admin";
import { type Family, nodeFamilies, type NodeStatus, type ProcessFacts } from "@meridian/metrics";
import { OperationMeter } from "@meridian/serving";
import { poolOf, type Resource } from "@meridian/transport";
import { ErrorCode, StoreHealth } from "@meridian/wire";

import { read } from "../tidy/repository.ts";
import { code, entry, prose, type Sections, sentence } from "./markdown.ts";

/** The value of labels that depend on the platform, such as the name of a member. */
const open = "*";

/** A status with every field populated, so that each labelled metric has a sample. */
const status: NodeStatus = {
  partitionState: "CONNECTED",
  members: [{ node: open }],
  mirrors: [{ origin: open }],
  backends: [{ name: open }],
  backups: { zones: [{ prefix: open, store: open }] },
  version: open,
};
const facts: ProcessFacts = {
  cpuSeconds: 0,
  isOpen: false,
  events: new Map([[open, 0]]),
  links: [{ from: open, to: open }],
  health: {
    isReady: true,
    problems: new Map(faultKinds.map((kind) => [kind, false])),
    staleMirrors: new Map([[open, false]]),
  },
  stores: {
    uses: (Object.keys(poolOf) as Resource[]).map((resource) => {
      return { store: open, resource, count: 0, share: 0, refused: 0, isAtLimit: false };
    }),
    busyMs: new Map([[open, 0]]),
  },
  storeHealths: [
    {
      health: {
        ...StoreHealth.decode(
          StoreHealth.encode({ name: open, data: { quotaBytes: 1 }, traffic: {}, doors: [{}] }),
        ),
        verdict: "good",
        alarms: [],
      },
      kinds: storeAlarmKinds,
      counts: { reads: 1, writes: 0, spaceRefusals: 0, buckets: [1], seconds: 0 },
    },
  ],
  admission: {
    inFlightBytes: 0,
    answerBytes: 0,
    queues: (["peer", "heartbeat", "request", "memory", "answers"] as const).map((queue) => {
      return { queue, waiting: 0, delayed: 0, delayedSeconds: 0 };
    }),
  },
};

/** The sections of metrics.md, from the families that a node exposes. */
export function metricSections(): Sections {
  const meter = new OperationMeter(() => 0);
  meter.begin("get")?.();
  meter.refuse(ErrorCode.NO_NODE);
  const families = nodeFamilies(status, meter, facts);
  const entries = families.map((family) => {
    const labels = labelsOf(family);
    const traits = [family.type, labels.length === 0 ? "" : `by ${labels.join(", ")}`];
    return entry(code(family.name), traits, prose(family.help));
  });
  return { metrics: entries.toSorted().join("\n"), scale: scaleEntries().join("\n") };
}

/** The gauges of `meridian scale`. They exist only while it runs, so they are read from source. */
function scaleEntries(): readonly string[] {
  const { text } = read("packages/cli/src/scale/scale.ts");
  return [...text.matchAll(/gauge\(\s*"(meridian_\w+)",\s*"([^"]+)"/g)].map(([, name, help]) => {
    return entry(code(name ?? ""), ["gauge", "by `region`"], sentence(help ?? ""));
  });
}

/** The labels of a family, each with its values if they are a fixed set. */
function labelsOf({ samples }: Family): readonly string[] {
  const names = new Set(samples.flatMap(({ labels = {} }) => Object.keys(labels)));
  names.delete("le");
  return [...names].map((name) => {
    const values = [...new Set(samples.map(({ labels = {} }) => String(labels[name])))];
    return values.length === 1 ? code(name) : `${code(name)} = ${values.map(code).join(" | ")}`;
  });
}
