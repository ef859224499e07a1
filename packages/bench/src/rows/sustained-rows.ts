import type { Row } from "../row.ts";
import { loadRows } from "./load-rows.ts";

/** Every rate of fresh clusters once more, on new clusters that first get a minute of load. */
export const sustainedRows: readonly Row[] = loadRows
  .filter(({ state }) => state === "fresh")
  .map((row) => ({
    ...row,
    name: `sustained-${row.name}`,
    group: `sustained-${row.group ?? row.name}`,
    state: "sustained",
  }));
