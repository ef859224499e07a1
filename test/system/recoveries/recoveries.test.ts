/** One of the manual's recoveries for each tool, on the cheapest layout. */
import { testRecoveries } from "./recoveries.ts";

testRecoveries("main");
