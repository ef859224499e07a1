export { compare } from "./comparison.ts";
export { Cutover } from "./cutover.ts";
export { importSource } from "./import.ts";
export { MigrationError, type MigrationErrorCode } from "./migration-error.ts";
export { moveOf } from "./move-options.ts";
export { followSource, type Move } from "./move.ts";
export { memoryBytesOf, overQuota, survey } from "./survey.ts";
