import type { Meridian } from "@meridian/client";

/** The client methods that the consistency checker uses. */
export type CheckedClient = Pick<
  Meridian,
  "region" | "token" | "get" | "set" | "create" | "children" | "watch" | "zones"
>;
