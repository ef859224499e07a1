import type { Scenario } from "../scenario.ts";
import { Run } from "./run.ts";
import { faults } from "./world.ts";

const commands = ["create", "clone", "set", "move", "restore", "remove", "delete"];

/** Operators run every command that can touch a store, and a model judges what its clients see. */
export const stores: Scenario = {
  name: "stores",
  description: "stores are created, changed, restored and deleted, and act as separate servers",
  run: async (seed, trace) => await new Run(seed, trace).run(),
  required: {
    ...Object.fromEntries(commands.map((kind) => [`done: ${kind}`, 0.1])),
    ...Object.fromEntries(faults.map((fault) => [`fault: ${fault}`, 0.15])),
    "two at once": 0.8,
    "callers that die": 0.3,
    "moments of a backup": 0.2,
    "live sources": 0.1,
    revivals: 0.03,
    "etcd events": 0.5,
    "past reads": 0.5,
    "leases revoked": 0.4,
    "watches compacted": 0.1,
    "sessions resumed": 0.3,
    "sessions ended by a restore": 0.1,
  },
};
