"use strict";
/**
 * Sets the V8 flags of a server process. No other code changes a flag.
 *
 * The entry point loads this file before the program, because V8 rejects cached code that was
 * compiled with different flags. For the same reason, this file is neither compiled nor bundled.
 */
const { setFlagsFromString } = require("node:v8");

// Almost everything that a server allocates is garbage by the next scavenge, so a scavenge takes
// less time than waking helper threads. With helper threads, a read costs 20% more CPU time.
setFlagsFromString("--no-parallel-scavenge");

// V8 lets a busy heap grow fourfold between full collections, but lets a previously idle heap grow
// very little. Buffers count as growth, so every second 1 MB value would trigger a collection.
setFlagsFromString("--heap-growing-percent=300");

// In a quiet process, V8's memory reducer frees the shapes of short-lived objects, Node's own among
// them, and with them the optimized code of every request. `--no-memory-reducer` has no effect once
// V8 runs, so the reducer gets the longest delay that it accepts. docs/operating/sizing.md has the
// cost in memory.
if (!process.execArgv.includes("--memory-reducer")) {
  setFlagsFromString(`--gc-memory-reducer-start-delay-ms=${2 ** 31 - 1}`);
}
