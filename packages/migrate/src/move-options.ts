import type { Meridian } from "@meridian/client";
import { followSystem, type SourceEvent } from "@meridian/connectors";
import { parseSource, type SourceOptions, usualTarget } from "@meridian/connectors/address";
import { InputError } from "@meridian/input";

import type { Move } from "./move.ts";

/** Options for a migration. */
interface MoveChoice extends SourceOptions {
  readonly overwrite?: boolean;
  /** See `Move`. */
  readonly acceptOpen?: boolean;
  /** See `Move`. */
  readonly acceptLoss?: boolean;
  /** See `Move`. */
  readonly answerMsMax?: number | undefined;
}

/**
 * Describes a migration. `onRead` receives the number of source nodes read so far.
 * @throws {InputError} if the address or the path is invalid.
 */
export function moveOf(
  meridian: Pick<Meridian, "region">,
  address: string,
  path: string | undefined,
  choice: MoveChoice,
  onRead: (count: number) => void,
): Move {
  const source = parseSource(address);
  const { overwrite = false, acceptOpen, acceptLoss, cert, answerMsMax } = choice;
  const to = path ?? usualTarget(source, meridian.region);
  if (to === "/") throw new InputError("the root cannot be a target: specify a path below it");
  const events = (signal: AbortSignal): AsyncIterable<SourceEvent> => {
    return followSystem(source, to, { ...choice, onRead }, signal);
  };
  return { address, source, to, overwrite, acceptOpen, acceptLoss, cert, answerMsMax, events };
}
