/** Encodes distinct ids as pairs: the distance from the previous run, and the run's length. */
export function runsOfIds(ids: readonly number[]): number[] {
  const runs: number[] = [];
  let end = 0;
  for (const id of ids.toSorted((a, b) => a - b)) {
    if (id === end && runs.length > 0) runs.push((runs.pop() ?? 0) + 1);
    else runs.push(id - end, 1);
    end = id + 1;
  }
  return runs;
}

/** The inverse of `runsOfIds`. */
export function* idsOfRuns(runs: readonly number[]): Generator<number, void> {
  let id = 0;
  for (let at = 0; at < runs.length; at += 2) {
    id += runs[at] ?? 0;
    for (const end = id + (runs[at + 1] ?? 0); id < end; id += 1) yield id;
  }
}
