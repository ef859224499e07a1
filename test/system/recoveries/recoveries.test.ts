/** Each of the manual's recoveries, on the cheapest layout that allows it. */
import { testRecoveries } from "./recoveries.ts";

testRecoveries("cheapest layout");
