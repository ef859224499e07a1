import { EventJournal } from "@meridian/metrics";
import { Scene } from "@meridian/replica/harness";
import type { Absence } from "@meridian/tree";
import { expect, onTestFinished, test, vi } from "vitest";

import { watchEvents } from "../src/observability/events.ts";

test("a node records that a region was marked absent", async () => {
  const plan = { cluster: "us", voters: 1 };
  const group = await new Scene(1, [plan]).group(plan);
  await group.led();
  const member = group.members[0]!;
  const absence = { region: "apac", state: "away" } as Absence;
  vi.spyOn(member.tree, "absences", "get").mockReturnValue([absence]);
  const options = { file: undefined, wallMs: () => 1, onFailure() {} };
  const journal = new EventJournal({ ...member.place, ...options });
  const watch = watchEvents(journal, member, () => {});
  onTestFinished(() => watch.stop());
  await expect.poll(() => journal.open("away/"), { timeout: 10_000 }).toEqual(["away/apac/"]);
});
