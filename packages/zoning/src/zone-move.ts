import {
  type IMoveZone,
  invalidArgument,
  type IPlatformResult,
  type IZoneMove,
  MeridianError,
  type OperationOptions,
  refuseEmptyNames,
} from "@meridian/wire";
import { shell } from "@meridian/zones";
import type { PlatformAccess } from "./access.ts";
import { askPlatform, awaitChange, causeOf, changePlatform } from "./platform-request.ts";

/**
 * A completed step of a move. `sealed`: the old home has stopped accepting writes. `drained`: the
 * new home has caught up. `switched`: the zone table has been updated. `started`: the new home
 * accepts writes. `taken back`: the move was rolled back, and the old home accepts writes again.
 */
export type MoveStep = "sealed" | "drained" | "switched" | "started" | "taken back";

/** Options for a move. `signal` ends the wait with UNKNOWN, but does not stop the move. */
export interface HomeMoveOptions extends OperationOptions {
  /** Called after each step. */
  readonly onStep?: ((step: MoveStep) => void) | undefined;
  /** Called now and then while the new home receives a large zone, with its znodes so far. */
  readonly onCopying?: ((nodes: number) => void) | undefined;
}

/** The expected effects of moving a zone's home. */
export interface HomeMovePlan {
  readonly prefix: string;
  /** The zone's home before the move. */
  readonly from: string;
  /** The zone's home after the move. */
  readonly to: string;
  /** Number of znodes in the zone. */
  readonly nodes: number;
  /** Size of the zone, in bytes. */
  readonly bytes: number;
  /**
   * Number of ephemeral znodes. They move with their sessions, but are deleted if the home is lost.
   */
  readonly ephemerals: number;
  /** The etcd stores in the zone that the new home does not serve: their clusters, by root. */
  readonly stores?: Readonly<Record<string, string>>;
}

/** The result of moving a zone's home. */
export interface HomeMove extends HomeMovePlan {
  /**
   * Longest time for which writes to the zone were paused. Undefined if an earlier call had already
   * paused them, or if the new home has not confirmed that it accepts writes.
   */
  readonly pauseMs: number | undefined;
}

/** The expected effects of abandoning a zone's lost home. */
export interface LostHome extends HomeMovePlan {
  /**
   * The extent of the lost home's history that the new home has received. Writes acknowledged after
   * that point are lost, and are recorded in the lost home's journal if it returns.
   */
  readonly kept: {
    readonly incarnation: number;
    readonly index: number;
    /** Time since the last update from the lost home, in milliseconds. */
    readonly ageMs: number;
  };
  /** Whether the new home was amid a resync of the lost home, and so may have half of a multi. */
  readonly isTorn: boolean;
}

type Asked = Partial<Omit<IMoveZone, "to">> & {
  readonly prefix: string;
  readonly to: string | undefined;
};

const steps: readonly string[] = ["sealed", "drained", "switched", "started"];

/** Asks the servers for the expected effects of a move. */
export async function planMove(
  context: PlatformAccess,
  asked: Asked,
  options: OperationOptions,
): Promise<HomeMovePlan> {
  return planOf(await ask(context, { ...asked, dryRun: true }, options));
}

/** Starts a server-driven move and follows its progress. */
export async function move(
  context: PlatformAccess,
  asked: Asked,
  options: HomeMoveOptions,
): Promise<HomeMove> {
  let told = 0;
  const tell = (step: string): void => {
    if (step === "taken back") options.onStep?.(step);
    for (; told <= steps.indexOf(step); told += 1) options.onStep?.(steps[told] as MoveStep);
  };
  let first = await ask(context, asked, options, tell);
  while (first.step === "copying") {
    options.onCopying?.(first.nodes);
    first = await ask(context, { ...asked, id: first.id }, options, tell);
  }
  let last = first;
  while (!last.isLast) {
    last = await ask(context, { ...asked, id: first.id, step: last.step }, options, tell);
  }
  await awaitChange(context, options);
  const { from, ephemerals } = first;
  return { ...planOf(last), from, ephemerals, pauseMs: last.pauseMs || undefined };
}

/** Abandons a lost home or, with `dryRun`, only reports the effects. */
export async function moveLost(
  context: PlatformAccess,
  asked: Asked,
  options: OperationOptions,
): Promise<LostHome> {
  const moved = await ask(context, { ...asked, lost: true }, options);
  if (asked.dryRun !== true) await awaitChange(context, options);
  const { incarnation = 0, index = 0 } = moved.kept ?? {};
  const { keptAgeMs: ageMs, isTorn } = moved;
  return { ...planOf(moved), kept: { incarnation, index, ageMs }, isTorn };
}

async function ask(
  context: PlatformAccess,
  asked: Asked,
  options: OperationOptions,
  tell?: (step: string) => void,
): Promise<IZoneMove & { readonly isLast: boolean }> {
  const { prefix } = asked;
  refuseEmptyNames({ prefix, to: asked.to });
  // Only the successor of a lost home may be left to the servers.
  const to = asked.lost === true ? (asked.to ?? "") : asked.to;
  if (typeof prefix !== "string") throw invalidArgument("a zone prefix must be a path", prefix);
  if (typeof to !== "string")
    throw invalidArgument("the new home must be the name of a region or group", to);
  const id = Buffer.from(context.runtime.randomBytes(8)).toString("hex");
  const moveZone = { lost: false, dryRun: false, id, step: "", ...asked, to };
  const { move: report, failure } = await send(context, moveZone, options);
  if (report !== undefined) tell?.(report.step);
  // After the switch the zone has moved, even if the new home does not confirm it.
  if (failure !== undefined && report?.step !== "switched") throw MeridianError.fromWire(failure);
  if (report === undefined) throw new MeridianError("CORRUPT", "the response contains no move");
  const isLast = failure !== undefined || ["started", "taken back"].includes(report.step);
  return { ...report, isLast };
}

async function send(
  context: PlatformAccess,
  moveZone: IMoveZone,
  options: OperationOptions,
): Promise<Partial<IPlatformResult>> {
  const { prefix, dryRun, step } = moveZone;
  if (dryRun) return await askPlatform(context, { moveZone }, options);
  if (step === "") {
    return await changePlatform(context, { moveZone }, options, (cause) => inDoubt(prefix, cause));
  }
  return await askPlatform(context, { moveZone }, options).catch((error: unknown) => {
    throw inDoubt(prefix, causeOf(error, options));
  });
}

/** The error for a request that got no verdict. The servers may have acted on it, or still may. */
function inDoubt(prefix: string, cause: MeridianError): MeridianError {
  const message =
    `whether ${prefix} moves is not known (${cause.description}): ` +
    shell`\`meridian zone show ${prefix}\` or zones.show() tells its home, and any move under way`;
  return new MeridianError("UNKNOWN", message, { cause });
}

function planOf({ prefix, from, to, nodes, bytes, ephemerals, stores }: IZoneMove): HomeMovePlan {
  const left = Object.keys(stores).length > 0 && { stores };
  return { prefix, from, to, nodes, bytes, ephemerals, ...left };
}
