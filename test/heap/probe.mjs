/** Loaded into a server that runs with `--expose-gc`: on SIGUSR2 it prints what is alive. */
process.on("SIGUSR2", () => {
  for (let round = 0; round < 2; round += 1) globalThis.gc();
  process.stdout.write(`live ${JSON.stringify(process.memoryUsage())}\n`);
});
