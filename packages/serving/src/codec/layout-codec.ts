import { ValueLayout } from "@meridian/wire";
import type { Layout } from "@meridian/zones";

/** The layouts that a request or a log entry can name. */
export const layouts: Readonly<Record<number, Layout | undefined>> = {
  [ValueLayout.WHOLE]: "whole",
  [ValueLayout.SPREAD]: "spread",
};

/** A layout as the log stores it. */
export function encodeLayout(layout: Layout | undefined): ValueLayout {
  if (layout === undefined) return ValueLayout.UNSPECIFIED;
  return layout === "whole" ? ValueLayout.WHOLE : ValueLayout.SPREAD;
}
