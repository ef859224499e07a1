/** The manual's recoveries and layouts that `recoveries.test.ts` leaves out. */
import { testRecoveries } from "./recoveries.ts";

testRecoveries("others");
