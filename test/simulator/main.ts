import { constants, setPriority } from "node:os";
import { helpText, type Request, requestOf, UsageError } from "./arguments.ts";
import { catchingSeeds, catchingSeedsFile, keepCatchingSeed } from "./catching-seeds.ts";
import { failingSeedsFile, keepFailing, replayKept } from "./failing-seeds.ts";
import { type Hunted, huntAll } from "./hunt.ts";
import { misfit, type Plant } from "./plant.ts";
import { plantOf, plants } from "./plants/index.ts";
import { jsonReport, textReport } from "./report.ts";
import { run } from "./run.ts";
import { huntedLine, listOf, scoreOf } from "./score.ts";

/** Runs the simulator's command line. @returns the exit code. */
async function main(argv: readonly string[]): Promise<number> {
  let request: Request | undefined;
  try {
    request = requestOf(argv);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`${error.message}\nMore: npm run simulate -- --help\n`);
    return 2;
  }
  if (request === undefined) {
    process.stdout.write(helpText());
    return 0;
  }
  if (request.plant === "list") {
    process.stdout.write(listOf(plants, request.json));
    return 0;
  }
  const interrupt = new AbortController();
  process.on("SIGINT", () => interrupt.abort());
  if (request.fresh !== undefined || request.kept) return runKept(request, interrupt);
  const { hunted } = request;
  if (hunted !== undefined) return huntEach(hunted, request, interrupt.signal);
  const unfit = request.plant === undefined ? undefined : misfit(plantOf(request.plant));
  if (unfit !== undefined) {
    process.stderr.write(`${request.plant} ${unfit}\n`);
    return 1;
  }
  const result = await run(request, interrupt.signal);
  process.stdout.write(request.json ? jsonReport(result) : textReport(result));
  const { failures, missing } = result.tally;
  if (failures.length > 0 || missing.length > 0) return 1;
  return result.interrupted ? 130 : 0;
}

/** Searches for seeds to keep, or replays the kept ones. @returns 1 if any failed. */
async function runKept({ fresh, workers = 1 }: Request, stop: AbortController): Promise<number> {
  const print = (line: string): void => void process.stdout.write(`${line}\n`);
  const options = { file: failingSeedsFile, signal: stop.signal, print };
  if (fresh === undefined) {
    if ((await replayKept(options)) > 0) return 1;
    return stop.signal.aborted ? 130 : 0;
  }
  // The workers inherit the priority.
  setPriority(constants.priority.PRIORITY_LOW);
  setTimeout(() => stop.abort(), fresh.forMs).unref();
  return (await keepFailing(fresh.scenarios, workers, options)) > 0 ? 1 : 0;
}

/** Hunts each planted bug. @returns 1 if any escaped. */
async function huntEach(
  wanted: readonly Plant[],
  { json, workers, keepsSeeds }: Request,
  signal: AbortSignal,
): Promise<number> {
  const startedMs = performance.now();
  const onHunted = (one: Hunted): void => {
    if (!json) process.stdout.write(`${huntedLine(one)}\n`);
    if (keepsSeeds && one.seed !== undefined) {
      keepCatchingSeed(catchingSeedsFile, one.plant.name, one.seed);
    }
  };
  const keptSeeds = catchingSeeds(catchingSeedsFile);
  const hunted = await huntAll(wanted, { keptSeeds, workers, signal, onHunted });
  process.stdout.write(scoreOf(hunted, performance.now() - startedMs, json));
  if (hunted.some(({ seed }) => seed === undefined) && !signal.aborted) return 1;
  return signal.aborted ? 130 : 0;
}

process.exitCode = await main(process.argv.slice(2));
