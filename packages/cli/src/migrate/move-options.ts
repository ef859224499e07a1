import type { Meridian } from "@meridian/client";
import type { SourceEvent } from "@meridian/connectors";
import {
  type ImportSource,
  parseSource,
  placeOf,
  type SourceOptions,
  usualTarget,
} from "@meridian/connectors/address";

import { usageError } from "../failure/command-error.ts";
import type { Move } from "./move.ts";
import type { StatusLine } from "./status-line.ts";

/** Command-line options of a migration. */
interface MoveChoice extends SourceOptions {
  readonly overwrite?: boolean;
}

/**
 * Builds a migration from command-line arguments.
 * @throws {CommandError} if the arguments are invalid.
 */
export function moveOf(
  meridian: Pick<Meridian, "region">,
  address: string,
  path: string | undefined,
  choice: MoveChoice,
  line: StatusLine,
): Move {
  const source = parseSource(address);
  const { overwrite = false } = choice;
  const to = path ?? usualTarget(source, meridian.region);
  if (to === "/") throw usageError("the whole tree cannot be a target: name a path below it");
  const onRead = (count: number): void => line.show(`${count} nodes read`);
  const events = (signal: AbortSignal): AsyncIterable<SourceEvent> => {
    return eventsOf(source, to, choice, onRead, signal);
  };
  return { address, source, to, overwrite, events };
}

async function* eventsOf(
  source: ImportSource,
  to: string,
  options: SourceOptions,
  onRead: (count: number) => void,
  signal: AbortSignal,
): AsyncGenerator<SourceEvent, undefined> {
  const { followConsul, followEtcd, followZookeeper } = await import("@meridian/connectors");
  const { kind, part } = source;
  const place = await placeOf(source, options);
  if (kind === "consul") {
    yield* followConsul({ ...place, prefix: part }, to, onRead, signal);
  } else if (kind === "etcd") yield* followEtcd({ ...place, prefix: part }, to, onRead, signal);
  else yield* followZookeeper({ ...place, root: part || "/" }, to, onRead, signal);
  return undefined;
}
