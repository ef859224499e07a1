/** The links of the leader's site lose packets. */
import { testSickSites } from "./stories.ts";

testSickSites([{ lossPercent: 30 }]);
