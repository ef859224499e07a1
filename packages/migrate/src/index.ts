export { compare, countNodes } from "./comparison.ts";
export { type CutOver, Cutover } from "./cutover.ts";
export { holdersMsMax } from "./holders.ts";
export { importSource } from "./import.ts";
export { MigrationError, type MigrationErrorCode } from "./migration-error.ts";
export { moveOf } from "./move-options.ts";
export { followSource, type Move } from "./move.ts";
export { memoryOf, overQuota, type Survey, survey } from "./survey.ts";
