/** The process that `scenario.ts` starts. Arguments: the run's folder, and its plan as JSON. */
import { type Plan, run } from "./run.ts";

const [folder = "", plan = ""] = process.argv.slice(2);
const hasPassed = await run(folder, JSON.parse(plan) as Plan, (line) => console.info(line));
process.exit(hasPassed ? 0 : 1);
