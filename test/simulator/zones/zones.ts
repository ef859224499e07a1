import type { Scenario } from "../scenario.ts";
import { Run } from "./run.ts";
import { drawIntents } from "./intents.ts";

const workload = {
  "call: set": 0.9,
  "call: lock": 0.9,
  "call: restore": 0.9,
  "error: PERMISSION_DENIED": 0.9,
  events: 0.9,
  faults: 0.3,
  "marks on disks": 0.1,
};

/** Zones change in every way, and clients must see one tree that knows no homes. */
export const zones: Scenario = {
  name: "zones",
  description: "zones change in every way, judged by a model of one tree without homes",
  run: async (seed, trace) => await new Run(seed, trace).run(drawIntents),
  // A platform that refused every change would keep the law.
  required: {
    ...workload,
    "change: put": 0.7,
    "change: move": 0.3,
    "change: remove": 0.1,
    "change: write": 0.1,
    "change: takeover": 0.05,
    "change: restore": 0.1,
    "changes refused": 0.3,
    "callers that die": 0.3,
    "two at once": 0.5,
  },
};

/** The same clients, faults and judge, while no zone changes. */
export const zonesControl: Scenario = {
  name: "zones-control",
  description: "the scenario `zones` without changes of zones",
  run: async (seed, trace) => await new Run(seed, trace).run(() => []),
  required: workload,
};
