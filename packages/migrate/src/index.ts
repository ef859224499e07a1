export { compare, countNodes } from "./comparison.ts";
export { Cutover, type CutoverState } from "./cutover.ts";
export { importSource } from "./import.ts";
export { MigrationError, type MigrationErrorCode } from "./migration-error.ts";
export { moveOf } from "./move-options.ts";
export { followSource, type Move } from "./move.ts";
export { memoryOf, overQuota, type Survey, survey } from "./survey.ts";
export { cutOverBackend } from "./backends/backend-cutover.ts";
export { raiseRevisions } from "./backends/raise-revisions.ts";
