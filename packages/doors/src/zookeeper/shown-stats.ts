import { type Jumps, shownAt } from "@meridian/tree";
import type { Encodable, IRequest, IResponse, IStat } from "@meridian/wire";
import type { SessionLink } from "../node/session-link.ts";

type Home = Pick<SessionLink, "jumps" | "isAtHome">;

/**
 * Converts the Stats in a response to the zxids that clients see. Stats of znodes outside the
 * session's home cluster hold indexes from another log, and are left unchanged.
 */
export function withShownStats(
  home: Home,
  request: Encodable<IRequest>,
  answer: IResponse,
): IResponse {
  if (home.jumps.length === 0 && !hasFormer(answer)) return answer;
  const { node, exists, children, access, multi, reads } = answer;
  const { get, set, create, setAccess, getAccess } = request;
  const path = (get ?? set ?? create ?? setAccess ?? getAccess)?.path;
  return {
    ...answer,
    node: shown(home, node, path),
    exists: shown(home, exists, request.exists?.path),
    children: shown(home, children, request.children?.path),
    access: shown(home, access, path),
    multi: multi && {
      ...multi,
      parts: multi.parts.map((part) => ({
        ...part,
        node: shown(home, part.node, part.node?.path),
      })),
    },
    reads: reads && {
      ...reads,
      parts: reads.parts.map((part, at) => {
        return { ...part, node: shown(home, part.node, request.multiRead?.parts?.[at]?.path) };
      }),
    },
  };
}

/** Whether a znode in a response has kept its zxids through a move or a restore of its store. */
function hasFormer({ node, exists, children, access, multi, reads }: IResponse): boolean {
  if ((node ?? exists ?? children ?? access)?.stat?.former !== undefined) return true;
  return (multi ?? reads)?.parts.some((part) => part.node?.stat?.former !== undefined) === true;
}

function shown<Result extends { readonly stat?: IStat | undefined }>(
  home: Home,
  result: Result | undefined,
  path: string | undefined,
): Result | undefined {
  if (result?.stat === undefined || path === undefined || !home.isAtHome(path)) return result;
  return { ...result, stat: shownStat(home.jumps, result.stat) };
}

/** A Stat of the session's home with the zxids that clients see. */
export function shownStat(jumps: Jumps, stat: IStat): IStat {
  const [czxid = 0, mzxid = 0, pzxid = 0] = (["czxid", "mzxid", "pzxid"] as const).map((key) => {
    return stat.former?.[key] || shownAt(jumps, stat[key]);
  });
  return { ...stat, czxid, mzxid, pzxid };
}
