/** The leader's region is lost, and each other site has a voter. */
import { testLosses } from "./stories.ts";

testLosses([{ hasWitness: false }]);
