/** Placeholder for an unknown figure. */
export const unknown = "–";

/** Formats a duration compactly: `340 ms`, `12 s`, `5 min`. */
export function duration(ms: number): string {
  if (ms < 1_000) return `${ms < 10 ? Number(ms.toFixed(2)) : Math.round(ms)} ms`;
  if (ms < 90_000) return `${(ms / 1_000).toFixed(ms < 10_000 ? 1 : 0)} s`;
  if (ms < 5_400_000) return `${Math.round(ms / 60_000)} min`;
  if (ms < 172_800_000) return `${(ms / 3_600_000).toFixed(1)} h`;
  return ms > 3_153_600_000_000 ? "unknown" : `${Math.round(ms / 86_400_000)} days`;
}

/** Formats a size in decimal units: `94.4 MB`. */
export function bytes(size: number | undefined): string {
  if (size === undefined) return unknown;
  const units = ["B", "kB", "MB", "GB", "TB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(1, size)) / 3));
  return `${Number((size / 1_000 ** power).toPrecision(3))} ${units[power]}`;
}

/** Formats a store's size in the units of its quota and its alarms: `1.5 GiB`. */
export function binaryBytes(size: number | undefined): string {
  if (size === undefined) return unknown;
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, size)) / 10));
  const scaled = size / 1_024 ** power;
  return `${Number(scaled.toFixed(scaled < 100 ? 1 : 0))} ${units[power]}`;
}

/** Formats a count or a rate: `12,345`, `0.25`. */
export function amount(value: number | undefined): string {
  const maximumFractionDigits = value !== undefined && value < 10 ? 2 : 0;
  return value?.toLocaleString("en", { maximumFractionDigits }) ?? unknown;
}

/** Formats a time of day in the browser's time zone. */
export function timeOfDay(ms: number): string {
  return new Date(ms).toLocaleTimeString("en-GB");
}
