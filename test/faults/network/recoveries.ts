/** The times from the end of one fault. */
export interface Recovery {
  readonly kind: string;
  /** Until every client had begun and completed a step, with an acknowledged write. */
  readonly servedMs: number;
  /** Until, after that, every node reported a leader and all its mirrors. */
  readonly wholeMs: number;
}

const targetMs = 10_000;

/** Formats the longest times of each kind of fault, and how often the target was met. */
export function describeRecoveries(all: readonly Recovery[]): string {
  const rows = [...new Set(all.map(({ kind }) => kind))].toSorted().map((kind) => {
    const own = all.filter((each) => each.kind === kind);
    const served = own.map(({ servedMs }) => servedMs).toSorted((a, b) => a - b);
    const whole = Math.max(...own.map(({ wholeMs }) => wholeMs));
    const times = [served[served.length >> 1] ?? 0, Math.max(...served), whole];
    return [kind, `${own.length}`, ...times.map((ms) => seconds(ms))];
  });
  const head = ["fault", "times", "served, median", "served, worst", "whole, worst"];
  const met = all.filter(({ servedMs }) => servedMs <= targetMs).length;
  return [
    ...[head, ...rows].map(([first = "", ...rest]) => {
      return first.padEnd(18) + rest.map((cell) => cell.padStart(16)).join("");
    }),
    `service returned within ${seconds(targetMs)} after ${met} of ${all.length} faults`,
  ].join("\n");
}

/** Formats a duration. */
export function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}
