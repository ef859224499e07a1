import { expect, onTestFinished, test, vi } from "vitest";
import { RawClient } from "./support/client.ts";
import { openDoors } from "./support/live-door.ts";

test("the status of a member that has a leader, but does not serve, has an error", async () => {
  const live = await openDoors();
  const client = new RawClient(live.doors[0]!.address);
  onTestFinished(() => (client.close(), live.close()));
  vi.spyOn(live.members[0]!, "serving", "get").mockReturnValue(false);
  expect(await client.call("Maintenance/Status", {})).toMatchObject({
    message: { errors: ["meridian: this member is not serving"] },
  });
});
