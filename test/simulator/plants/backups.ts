import type { Plant } from "../plant.ts";

const backup = "packages/backup/src";

/** Bugs in the choice of a backup, in pruning, and in what the agent reports. */
export const backupPlants: readonly Plant[] = [
  {
    name: "backup-begun-last-is-restored",
    what: "a restore takes the backup that began last, so a single one hides the continuous one",
    file: `${backup}/moments/moments.ts`,
    find: "reachMs(b) - reachMs(a) ||",
    replace: "b.fromMs - a.fromMs ||",
  },
  {
    name: "backup-claims-stale-mirror",
    what: "a backup claims a mirror's zones up to its own end",
    file: `${backup}/moments/spans.ts`,
    find: "const knownMs = Math.min(heardMs, tableMs ?? firstMs);",
    replace: "const knownMs = reachOf(manifest);",
  },
  {
    name: "backup-claims-resync",
    what: "a backup claims the moments that a resync has skipped",
    file: `${backup}/moments/survey.ts`,
    find: 'if (index === "0") this.#resync(',
    replace: "if (false) this.#resync(",
  },
  {
    name: "prune-by-start",
    what: "prune measures a backup's age from its start, not from its end",
    file: `${backup}/prune.ts`,
    find: "endMs(each) < endedBeforeMs",
    replace: "each.startedMs < endedBeforeMs",
  },
  {
    name: "prune-keeps-only-newest",
    what: "prune deletes a zone's last state if a later backup lacks that zone",
    file: `${backup}/prune.ts`,
    find: "!kept.has(each) && ",
    replace: "",
  },
  {
    name: "agent-ignores-retention",
    what: "the agent deletes every backup that has ended",
    file: `${backup}/agent/retention.ts`,
    find: "nowMs - this.#keepMs",
    replace: "nowMs",
  },
  {
    name: "agent-lists-clusters-once",
    what: "the agent does not back up a region that is added later",
    file: `${backup}/agent/agent.ts`,
    find: "if (!this.#parts.has(part.cluster))",
    replace: "if (!this.#hasListed)",
  },
  {
    name: "agent-reports-unflushed",
    what: "the agent reports the changes that wait for the next flush",
    file: `${backup}/agent/saved-zones.ts`,
    find: "Math.min(latestMs, mirroredMs)",
    replace: "Math.min(latestMs && latestMs + 2_000, mirroredMs)",
  },
  {
    name: "old-backup-shown-as-current",
    what: "status calls a backup current whatever its age",
    file: "packages/tree/src/backups/backup-coverage.ts",
    find: "if (isRecent(untilMs))",
    replace: "if (true)",
  },
].map((plant) => ({ ...plant, scenario: "backups", seedsMax: 150 }));
