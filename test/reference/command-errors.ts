import type { FleetErrorCode } from "@meridian/fleet";
import type { MigrationErrorCode } from "@meridian/migrate";

/** Error codes that only the `meridian` command reports, each with its cause and remedy. */
export interface CodeGroup {
  /** Name of the error class, which decides the exit code. */
  readonly errorName: string;
  readonly texts: Readonly<Record<string, string>>;
}

/** Errors of `meridian server` that keep a node from starting, or stop it. */
export const startCodes: CodeGroup = {
  errorName: "StartError",
  texts: {
    CORRUPT:
      "The data directory is damaged. Keep it for diagnosis. Start the node again once its " +
      "cluster has a leader, remove it and add it again, or restore it from a backup.",
    FULL: "The data volume is full. Free some space, or enlarge it.",
    IN_USE: "Another process uses the data directory. Stop it, or choose another directory.",
    LATER_FORMAT:
      "A later release wrote the data, which is left unchanged. Run that release, or restore a " +
      "backup.",
    LOST:
      "All voters of a cluster have lost their data, while another region still has a mirror. " +
      "Start them with `--restore`.",
    PORT_IN_USE: "Another process listens on one of the node's ports. Stop it, or change the port.",
    SEALED: "The data is encrypted with a key that the node lacks. Add it to `encryption.keys`.",
    WIPED:
      "The member has lost its data, but its cluster remembers it. Remove it and add it under a " +
      "new name, or set `dataLoss: rejoin`.",
    WRONG_IDENTITY:
      "The data directory belongs to another node or cluster. Check `data`, `node` and `cluster`.",
  },
};

/** Errors of `migrate`, `import` and `backends`. */
export const migrationCodes: CodeGroup = {
  errorName: "MigrationError",
  texts: {
    CONFLICT:
      "The copy would expose, lose or overwrite data, the source is empty, or a backend cannot " +
      "give up the primary role yet. The message names the obstacle.",
    IO: "The source or the backend cannot be read. Check its address and credentials.",
    TAKEN_OVER: "Another process has continued this migration. Run only one at a time.",
  } satisfies Record<Exclude<MigrationErrorCode, "INTERRUPTED">, string>,
};

/** Errors of `gameday run`. */
export const gamedayCodes: CodeGroup = {
  errorName: "FleetError",
  texts: {
    ABORTED: "The game day was stopped before it finished.",
    FAILED: "The command of a step failed.",
    IN_USE: "Another game day is running. Wait for it to end.",
    NOT_WHOLE: "The platform is unhealthy, so the game day does not start. See `meridian status`.",
  } satisfies Record<Exclude<FleetErrorCode, "DEADLINE" | "REGION_UNAVAILABLE">, string>,
};

/** Errors of any command. */
export const generalCodes: CodeGroup = {
  errorName: "OperatorError",
  texts: {
    COMMAND: "The program given to `lock` or `elect` could not be started.",
    INCOMPLETE:
      "A restore or a promotion would lose a zone or a later state, or `--restore` was used " +
      "before. The message names the flag that accepts it.",
    INTERNAL: "An unexpected error, which is a bug. The message holds the stack trace to report.",
    INTERRUPTED:
      "A signal ended the command before it finished. The message says what is left. A command " +
      "with nothing to cancel ends by that signal, in place of the exit code.",
    IO: "A file, a data directory or a backup location cannot be read or written.",
  },
};
