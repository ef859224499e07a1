import { type LeaseHolder, type Log, ReadLeases, type SessionService } from "@meridian/serving";
import type { Replica } from "../replica.ts";

/** Has a member exchange marks with its peers, and keep its leases on strict reads. */
export function joinSettlement(
  member: LeaseHolder & { readonly replica: Replica; readonly sessions: SessionService },
  log: Log,
): ReadLeases {
  const { replica } = member;
  const { settlement } = member.sessions;
  const leases = new ReadLeases(member, settlement, replica.contact.lease, log);
  settlement.spread = (marks) => replica.spreadMarks(marks);
  replica.contact.onMarks = (marks) => settlement.hear(marks, true);
  replica.listen({
    onSweep: () => {
      if (settlement.isInUse) leases.renew();
    },
  });
  return leases;
}
