import { expect, test } from "vitest";
import { callJson, isChange } from "../src/dashboard/json-calls.ts";

test("a method of the admin API is called by its name in the proto file", async () => {
  const called: unknown[] = [];
  const channel = {
    admin: (...given: readonly unknown[]) => {
      called.push(...given.slice(0, 2));
      return Promise.resolve({ ended: true });
    },
  };
  const call = { node: "a", method: "EndSession", request: { sessionId: 7 } };
  expect(await callJson(call, () => Promise.resolve(channel))).toEqual({ ended: true });
  expect(called).toEqual(["endSession", { sessionId: 7 }]);
});

test("a method that does not exist is refused with those that do", async () => {
  const call = { node: "a", method: "constructor", request: {} };
  const channelTo = () => Promise.reject(new Error("not to be asked"));
  await expect(callJson(call, channelTo)).rejects.toThrow("available methods: Status, Topology");
});

test.each(["FollowEvents", "IssueToken"])("%s is not offered", async (method) => {
  const channelTo = () => Promise.reject(new Error("not to be asked"));
  await expect(callJson({ node: "a", method, request: {} }, channelTo)).rejects.toThrow(
    `unknown method ${method}`,
  );
});

test("methods that change the platform are told from those that read it", () => {
  const changes = ["HoldLeadership", "PutZone", "NoteEvent", "StandForElection", "FinalizeUpgrade"];
  expect([...changes, "Status", "PlanZone", "Audit"].filter(isChange)).toEqual(changes);
});
