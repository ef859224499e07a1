import type { Channel, Contact } from "@meridian/transport";
import { type IWriteTicket, MeridianError } from "@meridian/wire";

/** What the log shows of a write with a ticket. A lost write has had no effect, and never will. */
export type Fate = "applied" | "lost" | "unknown";

/** Numbers up to this identify a member's own writes, and those above it belong to tickets. */
export const ticketBase: number = 2 ** 52;

/** Draws a ticket for a write to a member, if that offers one. */
export function ticketFor(
  { report, isDetour }: Contact,
  random: () => number,
): IWriteTicket | undefined {
  if (report.ticket === undefined || isDetour) return undefined;
  return { ...report.ticket, number: ticketBase + 1 + Math.floor(random() * (ticketBase - 2)) };
}

/**
 * Asks a member whether a write was applied. If not, it is lost. The leader of the ticket's term
 * voids the ticket before it answers.
 * @throws {MeridianError} UNKNOWN if the member cannot tell.
 */
export async function wasApplied(
  channel: Channel,
  ticket: IWriteTicket,
  limits: { readonly deadlineMs: number },
): Promise<boolean> {
  const { response } = await channel.forward({ ticket }, limits).catch((cause: unknown) => {
    throw new MeridianError("UNKNOWN", "the member cannot tell the write's fate", { cause });
  });
  if (response?.count === undefined) throw new MeridianError("UNKNOWN", "the fate is unknown");
  return response.count.count > 0;
}
