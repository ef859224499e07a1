/** A setup file of vitest. Without it, fast-check would take its seeds from the clock. */
import * as fc from "fast-check";
import { seed } from "./seed.ts";

fc.configureGlobal({ seed });
