import type { Offences } from "./offence.ts";

export const etcdOffences: Offences = {};
