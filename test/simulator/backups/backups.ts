import type { Scenario } from "../scenario.ts";
import { Run } from "./run.ts";

/** Backups of all kinds share locations, and every moment that they claim must restore exactly. */
export const backups: Scenario = {
  name: "backups",
  description: "backups share locations while stores move, agents die and prune runs",
  run: async (seed, trace) => await new Run(seed, trace).run(),
  required: {
    "moment: exact": 0.9,
    "moment: approximate": 0.3,
    "report: exact": 0.9,
    "latest states of a cluster": 0.8,
    "single backups": 0.5,
    "backups deleted by prune": 0.03,
    "a prune after a foreign backup": 0.1,
    "moves to a new region": 0.1,
    "large transactions": 0.01,
    "an agent dies": 0.1,
    "a second agent": 0.1,
    "a location is full": 0.2,
    "a location is wiped": 0.05,
    "gap: behind": 0.03,
    "gap: moved": 0.05,
    "gap: resync": 0.03,
  },
};
