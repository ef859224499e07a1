import type { Connection } from "./connection.ts";

/** The first message on an in-process connection. */
export interface Opening {
  /** The method path, as `/package.Service/Method`. */
  readonly path: string;
  /** Time until the caller's deadline. */
  readonly deadlineMs?: number;
  /** Runs on the caller's side after the server has accepted the connection. */
  readonly accepted?: () => void;
  /** For snapshots: runs on the caller's side whenever the server is ready for the next chunk. */
  readonly consumed?: () => void;
}

/** Connects to one server. */
export type Dial = (opening: Opening) => Connection;

/** The error hint for a connection to an address where no server is listening. */
export const noServerHint = "no-server";
