/** The manual's recoveries on the layouts that `recoveries.test.ts` leaves out. */
import { testRecoveries } from "./recoveries.ts";

testRecoveries("other layouts");
