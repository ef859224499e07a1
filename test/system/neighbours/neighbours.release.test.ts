/** The offences and places that `neighbours.test.ts` leaves out. */
import { otherRows } from "./rows.ts";
import { testOffences } from "./trials.ts";

testOffences(otherRows);
