import { decodeToken, encodePartialToken, mergeTokens, PositionMap } from "@meridian/client/rules";
import { MeridianError } from "@meridian/wire";

/** A refusal's token travels in trailers, of which many clients accept only 8 KiB. */
const lengthMax = 2_048;

/**
 * The causal token for a refusal, from the caller's token and the one that the call has reached.
 * It is "" if the call has shown nothing new: an echo would bring back a token that its client has
 * forgotten after CAUSALITY_LOST. If it would be too long, it has only the new positions, which
 * the libraries merge into their own. By itself, that part is refused.
 */
export function refusalToken(given: string, reached: string): string {
  if (reached === given) return "";
  const known = new PositionMap();
  known.addAll(decodeToken(given));
  const all = decodeToken(reached);
  const news = all.filter((position) => !known.covers(position));
  if (news.length === 0) return "";
  return reached.length <= lengthMax || news.length === all.length
    ? reached
    : encodePartialToken(news);
}

/** The causal token that covers a token and, if an error has one, that of the refusal. */
export function afterRefusal(token: string, error: unknown): string {
  if (!(error instanceof MeridianError) || error.causalToken === undefined) return token;
  return mergeTokens(token, error.causalToken);
}
