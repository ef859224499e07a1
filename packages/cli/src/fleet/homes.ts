import type { HomeRecord, Homes, Meridian } from "@meridian/client";
import { line } from "@meridian/input";
import type { IHome } from "@meridian/wire";

import { present, withAdminOrSdk } from "../connection/admin-call.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { type Column, fittingTable, terminalWidth } from "../output/fitting-table.ts";
import { note, print, printJson } from "../output/print.ts";

/** Options for `homes ls`. */
export interface ListFlags {
  readonly home?: string;
  readonly limit?: number;
  readonly startAfter?: string;
}

/** Options for `homes create`. */
export interface CreateFlags {
  readonly home?: string;
}

/** Options for `homes move`. */
export interface MoveFlags {
  readonly to: string;
}

/** The largest page of `ListHomes`. */
const pageMax = 1_000;

const columns: readonly Column<HomeRecord>[] = [
  { head: "ID", cell: ({ id }) => id },
  { head: "HOME", cell: ({ home }) => home },
  { head: "MOVING TO", cell: ({ movingTo = "" }) => movingTo },
  { head: "DATA", cell: ({ path }) => path, expendable: 1 },
];

/** Implements `meridian homes ls`. */
export async function list(
  path: string,
  { home, limit, startAfter }: ListFlags,
  options: DataOptions,
): Promise<ExitCode> {
  const direct = (meridian: Meridian) => meridian.homes(path).list({ home, limit, startAfter });
  const users = await withAdminOrSdk<Awaited<ReturnType<Homes["list"]>>>(
    options,
    async (call) => {
      const asked = {
        directory: path,
        home,
        after: startAfter,
        limit: Math.min(limit ?? pageMax, pageMax),
      };
      const { homes, next, isMixed } = await call("listHomes", asked);
      const isWhole = !isMixed && (next === "" || asked.limit === limit);
      // Only the SDK can tell whether several pages are one snapshot.
      return isWhole ? homes.map(recordOf) : await withMeridian(options, direct);
    },
    direct,
  );
  const { isMixed } = users;
  if (isMixed) note("the directory changed while it was listed, so the list is no snapshot");
  if (options.output === "json") await printJson({ users: users.map(jsonOf), isMixed });
  else await print(fittingTable(columns, users, terminalWidth()));
  return exitCodes.ok;
}

/** Implements `meridian homes show`. */
export async function show(path: string, options: DataOptions): Promise<ExitCode> {
  const named = userAt(path);
  const user = await withAdminOrSdk(
    options,
    async (call) => recordOf(await call("getHome", named)),
    (meridian) => meridian.homes(named.directory).show(named.id),
  );
  if (options.output === "json") await printJson(jsonOf(user));
  else await print(fittingTable(columns, [user], undefined));
  return exitCodes.ok;
}

/** Implements `meridian homes create`. */
export async function create(
  path: string,
  { home }: CreateFlags,
  options: DataOptions,
): Promise<ExitCode> {
  const { directory, id } = userAt(path);
  const user = await withAdminOrSdk(
    options,
    async (call) => recordOf(await call("createHome", { directory, id, home })),
    async (meridian) => {
      const homes = meridian.homes(directory);
      await homes.create(id, { region: home });
      return await homes.show(id);
    },
  );
  if (options.output === "json") await printJson(jsonOf(user));
  else await print(line`the home of ${path} is ${user.home}\n`);
  return exitCodes.ok;
}

/** Implements `meridian homes move`. */
export async function move(
  path: string,
  { to }: MoveFlags,
  options: DataOptions,
): Promise<ExitCode> {
  const { directory, id } = userAt(path);
  const moved = await withAdminOrSdk(
    options,
    async (call) => {
      // The number of steps depends on the user's data, and each has its own timeout.
      const done = await call("moveHome", { directory, id, home: to }, Infinity);
      return { from: done.from, ...recordOf(present(done.home)) };
    },
    async (meridian) => {
      const homes = meridian.homes(directory);
      const { home: from } = await homes.show(id);
      await homes.move(id, to);
      return { from, ...(await homes.show(id)) };
    },
  );
  const { from, home } = moved;
  if (options.output === "json") await printJson({ ...jsonOf(moved), from });
  else if (from === home) await print(line`the home of ${path} is already ${home}\n`);
  else await print(line`${path} moved from ${from} to ${home}\n`);
  return exitCodes.ok;
}

/** Splits a user's path into directory and id. */
function userAt(path: string): { readonly directory: string; readonly id: string } {
  const end = path.lastIndexOf("/");
  const id = path.slice(end + 1);
  if (end <= 0 || id === "") {
    throw usageError(`a user path must have a parent directory, as in /users/ada; found ${path}`);
  }
  return { directory: path.slice(0, end), id };
}

function recordOf({ id, home, movingTo, dataPath }: IHome): HomeRecord {
  return { id, home, movingTo: movingTo || undefined, path: dataPath };
}

function jsonOf({ id, home, movingTo, path }: HomeRecord): object {
  return { id, home, movingTo: movingTo ?? null, path };
}
