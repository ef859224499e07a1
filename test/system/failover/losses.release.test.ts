/** The leader's region is lost, and one of the other sites has only a witness. */
import { testLosses } from "./stories.ts";

testLosses([{ hasWitness: true }]);
