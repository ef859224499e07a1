import { EventNews, type EventsChannel, FleetEvents } from "@meridian/admin";
import { addressFor, sleep } from "@meridian/serving";
import type { Caller } from "@meridian/transport";
import {
  type Encodable,
  type IFollowEventsRequest,
  type IPlatformEvents,
  MeridianError,
} from "@meridian/wire";
import { eventKinds } from "@meridian/wire/event-kinds";
import type { AdminContext } from "./admin-context.ts";

const periodMs = 1_000;
/** How long an event is remembered after its end, so that late reports of it are merged. */
const rememberedMs = 600_000;
/** An event has at most about 10 KiB. */
const eventsPerMessageMax = 100;

/**
 * Polls all nodes for their events, and yields the news of each poll.
 * @throws {MeridianError} REGION_UNAVAILABLE when this node stops; the refusal of another node.
 */
export async function* followEvents(
  { self, topology, channelTo, clock, others }: AdminContext,
  { sinceMs, kind, pastOnly }: IFollowEventsRequest,
  { signal }: Caller,
): AsyncGenerator<Encodable<IPlatformEvents>, void> {
  if (kind !== "" && !eventKinds.includes(kind)) {
    const message = `unknown kind of event "${kind}"; use ${eventKinds.join(", ")}`;
    throw new MeridianError("BAD_ARGUMENTS", message);
  }
  const openChannel = (address: string): EventsChannel => ({
    events: (request, options) => channelTo(address).events(request, options),
    close: () => undefined,
  });
  const fleet = new FleetEvents({ openChannel, sinceMs });
  const news = new EventNews();
  let toldUnreachable: string | undefined;
  while (!signal.aborted) {
    if (others.view.isClosed)
      throw new MeridianError("REGION_UNAVAILABLE", `${self.node} is stopping`);
    const nodes = topology().map((it) => ({ node: it.node, address: addressFor(it, self.region) }));
    // oxlint-disable-next-line no-await-in-loop -- each poll begins where the last has ended
    const { events, refusal, unreachable } = await fleet.look(nodes);
    if (refusal !== undefined) throw refusal;
    const fresh = news.in(events).filter((event) => kind === "" || event.kind === kind);
    if (fresh.length === 0 && unreachable.join() !== toldUnreachable) yield { unreachable };
    for (let from = 0; from < fresh.length; from += eventsPerMessageMax) {
      yield { events: fresh.slice(from, from + eventsPerMessageMax), unreachable };
    }
    if (pastOnly) return;
    toldUnreachable = unreachable.join();
    fleet.forgetBefore(clock.wallMs() - rememberedMs);
    // oxlint-disable-next-line no-await-in-loop -- as above
    await sleep(clock, periodMs);
  }
}
