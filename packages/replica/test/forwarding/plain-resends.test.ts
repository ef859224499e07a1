/** Only the node that holds the client's connection resends, and only while the caller waits. */
import { sessionString } from "@meridian/serving";
import {
  CallOptions,
  type Encodable,
  errorCodeName,
  ForwardedCall,
  type ICallOptions,
  type IRequest,
  Request,
  SessionStep,
} from "@meridian/wire";
import { describe, expect, test } from "vitest";
import { Scene } from "../harness/index.ts";
import { plainCall } from "../harness/plain-call.ts";

const plan = { cluster: "us-west", voters: 3 };
const path = "/regions/us-west/a";
const session = sessionString(new Uint8Array(24).fill(7), path);
const setTo = (text: string) => ({ set: { path, data: Buffer.from(text), version: -1 } });
const step = (what: SessionStep) => ({ sessionCall: { path, step: what } });

type Way = "cancelled" | "forwarded" | "passed on";

/**
 * Gives a call to a leader that has just lost the other voters. `meanwhile` runs once they have a
 * new leader. Then the old one returns, and finds that its copy has not been committed.
 */
async function depose(
  way: Way,
  request: Encodable<IRequest>,
  options: Encodable<ICallOptions>,
  meanwhile?: Encodable<IRequest>,
) {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const old = await group.led();
  await plainCall(scene, { create: { path } }, { at: old });
  const { followers } = group;
  scene.isolate(old.place.node);
  const giveUp = new AbortController();
  const { signal } = giveUp;
  const caller = { address: "", signal, deadlineMs: 60_000, isPassedOn: way === "passed on" };
  const { calls } = old.sessions;
  const answer =
    way === "forwarded"
      ? calls.answerForwarded(
          ForwardedCall.decode(ForwardedCall.encode({ request, options })),
          caller,
        )
      : calls.answer(
          Request.decode(Request.encode(request)),
          caller,
          CallOptions.decode(CallOptions.encode(options)),
        );
  await scene.run(10);
  if (way === "cancelled") giveUp.abort();
  await scene.until("another member leads", () => followers.some((it) => it.replica.isSettled));
  const [at] = followers;
  if (meanwhile) await plainCall(scene, meanwhile, { at });
  scene.heal();
  const { error } = (await scene.clock.settled(answer)).response;
  await scene.run(5_000);
  return { scene, at, code: error ? errorCodeName(error.code ?? 0) : "" };
}

describe.each<Way>(["cancelled", "forwarded", "passed on"])("a call that was %s", (way) => {
  test.each([{}, { requestId: "first" }])(
    "does not come back over a later write: %o",
    async (options) => {
      const { scene, at, code } = await depose(way, setTo("early"), options, setTo("late"));
      const { node } = await plainCall(scene, { get: { path } }, { at });
      expect(Buffer.from(node?.data ?? []).toString()).toBe("late");
      expect(code).not.toBe("");
    },
  );

  test("does not open its session later", async () => {
    const { scene, at } = await depose(way, step(SessionStep.OPEN), { session });
    const { code } = await plainCall(scene, step(SessionStep.UNSPECIFIED), { at, session });
    expect(code).toBe("SESSION_EXPIRED");
  });
});
