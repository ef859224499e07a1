import type { IResponse, MeridianError } from "@meridian/wire";
import type { Source } from "../operations/result.ts";

/** A region's vote in a quorum read: a value, or the absence of the node. */
export interface Vote {
  readonly error: MeridianError | undefined;
  readonly response: IResponse;
  readonly stream: Source;
}
