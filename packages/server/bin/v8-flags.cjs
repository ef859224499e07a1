"use strict";
/**
 * Sets the V8 flags of a server process. No other code changes a flag.
 *
 * The entry of the process loads this file before the program, because V8 rejects cached code that
 * was compiled under other flags. That is why it is neither built nor bundled.
 */
const { setFlagsFromString } = require("node:v8");

// Almost everything that a server allocates is dead at the next young collection, which then takes
// less time than waking other threads to help: a read costs a fifth more processor time with them.
setFlagsFromString("--no-parallel-scavenge");

// V8 lets a busy heap grow fourfold between full collections, but a heap that was idle hardly at
// all. Buffers count as growth, so every second value of a megabyte would then cause a collection.
setFlagsFromString("--heap-growing-percent=300");
