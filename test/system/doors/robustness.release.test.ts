/** Rounds of faults at doors whose strict root is in another region. */
import { testFaultRounds } from "./fault-round.ts";

testFaultRounds([
  { where: "far from a strict root", isFar: true },
  { where: "at the mirror of a strict root", isFar: true, isStill: true },
]);
