import type { Offences } from "./offence.ts";

export const zookeeperOffences: Offences = {};
