import { expect, test } from "vitest";
import { type ClusterStatus, type Margin, marginOf, type NodeHealth } from "../src/index.ts";

/**
 * Each word of a layout is a region and its voter group, and each character a member: `.` is
 * healthy, `x` is down, `f` has a full disk, `c` is cut off from the leader, `l` is a learner that
 * is down.
 */
function marginIn(layout: string, heldBy = ""): Margin {
  const members = layout.split(" ").flatMap((word, at) => {
    const region = "abc".charAt(at);
    const place = { region, group: region, role: "global-voter", state: "" };
    return word.split("").map((mark, index) => ({ ...place, node: `${region}${index + 1}`, mark }));
  });
  const nodes = members.map(({ node, mark }) => {
    const findings = mark === "f" ? [{ kind: "alarm", isNotice: false }] : [];
    return { node, presence: "xl".includes(mark) ? "down" : "up", findings };
  });
  const progress = members.map(({ node, mark }) => ({ node, active: mark !== "c" }));
  const standings = members.map(({ node, mark }) => {
    return { node, standing: mark === "l" ? "learner" : "voter" };
  });
  const cluster = { name: "global", members, progress } as unknown as ClusterStatus;
  return marginOf(cluster, nodes as unknown as NodeHealth[], { heldBy, members: standings });
}

test.each([
  ["..... ... .", "any region"],
  ["xx... ... .", "any region"],
  ["....x", "any node"],
  ["...ll", "any node"],
  [".", "no failure"],
  ["xxx xxx .", "no failure"],
])("%s survives %s, without a warning", (layout, survives) => {
  expect(marginIn(layout)).toEqual({ survives, warning: undefined });
});

test.each([
  ["..x", "a1 or a2", "a3"],
  ["..f", "a1 or a2", "a3"],
  ["... ... x", "region a or region b", "c1"],
  ["ccc ... .", "c1", "a1, a2 and a3"],
])("%s warns that one more loss stops strict writes", (layout, losses, out) => {
  expect(marginIn(layout).warning).toBe(
    `Losing ${losses} would stop strict writes. Out of service: ${out}.`,
  );
});

test("a leadership hold makes its region indispensable", () => {
  expect(marginIn("... ... .", "b")).toEqual({
    survives: "any node",
    warning: "Losing region b would stop strict writes. Site b holds leadership.",
  });
});
