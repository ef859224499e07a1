/** Takes the alias that 0.7.0 has dropped out of a record. `CHANGELOG.md` names its successor. */
export function forgetDroppedMetrics(observed: Readonly<Record<string, object>>): void {
  const types = observed["metrics keep their names and types"] as Record<string, string>;
  delete types["meridian_strangers_total"];
}
