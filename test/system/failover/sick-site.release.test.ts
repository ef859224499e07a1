/** The links of the leader's site are slow. */
import { testSickSites } from "./stories.ts";

testSickSites([{ addedMs: 700 }]);
