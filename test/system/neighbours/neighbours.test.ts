/** One misbehaving tenant proves the wiring, from a door's refusal to the node's metrics. */
import { wiringRow } from "./rows.ts";
import { testOffences } from "./trials.ts";

testOffences([wiringRow]);
