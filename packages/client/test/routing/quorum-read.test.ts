import { ReportedZones } from "@meridian/routing";
import { Response } from "@meridian/wire";
import { expect, test } from "vitest";
import { electedVote } from "../../src/routing/quorum-read.ts";

test("a region that still mirrors an abandoned incarnation loses a quorum read", () => {
  const vote = (incarnation: number, index: number) => {
    const positions = [{ cluster: "global", incarnation, index }];
    const response = Response.decode(Response.encode({ positions }));
    return { error: undefined, response, stream: { welcome: undefined, servedBy: undefined } };
  };
  const [newer, abandoned] = [vote(2, 5), vote(1, 9)];
  const policy = new ReportedZones([]).policyOf("/a");
  expect(electedVote([newer, abandoned], policy)).toBe(newer);
  expect(electedVote([abandoned, newer], policy)).toBe(newer);
});
