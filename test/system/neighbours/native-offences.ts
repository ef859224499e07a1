import type { Offences } from "./offence.ts";

export const nativeOffences: Offences = {};
