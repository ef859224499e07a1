/** One round of faults under the clients of both doors, at the home of their data. */
import { testFaultRounds } from "./fault-round.ts";

testFaultRounds([{ where: "at home", isFar: false }]);
