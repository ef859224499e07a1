/**
 * Divides test files into jobs. A job is one run of vitest, and the unit of scheduling.
 * @typedef {object} Job
 * @property {string} tier
 * @property {string[]} files
 * @property {number} processes The most that the files start at once.
 * @property {boolean} isAlone Whether it needs the machine to itself.
 * @property {number} seconds The expected duration.
 */
import { alone, crowded } from "./demands.mjs";
import { sharesWorker, tierOf } from "./tiers.mjs";

/**
 * The most files that share a job, and so vitest's start and their imports. With larger jobs, a
 * core would be idle for longer at the end.
 */
const sharedFilesMax = { quick: 60, ci: 8 };

/** Most files that run real nodes start this many processes, or fewer. */
const usualProcesses = 4;

/**
 * Returns the jobs that run each of the files once, the longest first.
 * @param {Map<string, { seconds: number, processes: number }>} costs What earlier runs measured.
 * @returns {Job[]}
 */
export function jobsOf(files, costs) {
  const shared = [...Map.groupBy(files.filter(sharesWorker), tierOf)].flatMap(([tier, ofTier]) =>
    partsOf(ofTier, sharedFilesMax[tier]),
  );
  const single = files.filter((file) => !sharesWorker(file)).map((file) => [file]);
  return [...shared, ...single]
    .map((own) => jobOf(own, costs))
    .toSorted((a, b) => b.seconds - a.seconds);
}

/** Cuts a list into as few parts of about equal length as `lengthMax` allows. */
function partsOf(list, lengthMax) {
  const count = Math.ceil(list.length / lengthMax);
  return [...Map.groupBy(list, (_, index) => Math.floor((index * count) / list.length)).values()];
}

function jobOf(files, costs) {
  const each = files.map((file) => costs.get(file) ?? guessCost(file));
  return {
    tier: tierOf(files[0]),
    files,
    processes: Math.max(...each.map(({ processes }) => processes), ...files.map(declaredProcesses)),
    isAlone: files.some((file) => alone.includes(storyOf(file))),
    seconds: each.reduce((sum, { seconds }) => sum + seconds, 0),
  };
}

/** What a file is taken to cost until it has run. Large ones start first, while they still fit. */
function guessCost(file) {
  if (!sharesWorker(file)) {
    return { seconds: 60 + 10 * declaredProcesses(file), processes: usualProcesses };
  }
  if (tierOf(file) === "quick") return { seconds: 0.5, processes: 0 };
  return { seconds: 10, processes: usualProcesses };
}

const declaredProcesses = (file) => crowded.get(file) ?? crowded.get(storyOf(file)) ?? 0;

/** Returns the file whose further rows a file of the release tier has, or else the file itself. */
const storyOf = (file) => file.replace(".release.", ".");
