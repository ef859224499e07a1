/** A misbehaving tenant for each thing that a client can make a node hold or do. */
import { resourceRows } from "./rows.ts";
import { testOffences } from "./trials.ts";

testOffences(resourceRows);
