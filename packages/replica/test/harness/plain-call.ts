import {
  CallOptions,
  type Encodable,
  errorCodeName,
  type ICallOptions,
  type IRequest,
  type IResponse,
  Request,
} from "@meridian/wire";
import type { GroupMember } from "../../src/index.ts";
import type { Scene } from "./scene.ts";

/** A response, with the name of its error or "". */
export type PlainAnswer = Encodable<IResponse> & { readonly code: string };

/** A plain call at one member, which does not route it. */
export interface PlainCall extends Encodable<ICallOptions> {
  readonly at: GroupMember | undefined;
  readonly identities?: readonly string[];
}

/** Starts a plain call. The result is undefined until virtual time has brought the answer. */
export function beginCall(
  request: Encodable<IRequest>,
  { at, identities = [], ...given }: PlainCall,
): () => PlainAnswer | undefined {
  const signal = new AbortController().signal;
  const caller = { address: "10.0.0.1:1", identities, signal, deadlineMs: 20_000 };
  const options = CallOptions.decode(CallOptions.encode(given));
  let answer: PlainAnswer | undefined;
  const whole = Request.decode(Request.encode(request));
  void at?.sessions.calls.answer(whole, caller, options).then(({ response }) => {
    answer = { ...response, code: response.error ? errorCodeName(response.error.code ?? 0) : "" };
  });
  return () => answer;
}

/** Makes a plain call, and advances virtual time until it is answered. */
export async function plainCall(
  scene: Scene,
  request: Encodable<IRequest>,
  call: PlainCall,
): Promise<PlainAnswer> {
  const answer = beginCall(request, call);
  await scene.until("the call is answered", () => answer() !== undefined, 40_000);
  return answer()!;
}
