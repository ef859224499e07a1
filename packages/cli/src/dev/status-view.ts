import { styleText } from "node:util";
import type { NodeState } from "@meridian/devnet";
import { type IInspectResponse, isKnownAge } from "@meridian/wire";
import { padded } from "../output/table.ts";

import { ports } from "./welcome.ts";

/** Renders the live view for 80 columns: problems first, then one line per region and group. */
export function statusView(
  states: readonly NodeState[],
  { processes, links }: IInspectResponse,
): readonly string[] {
  const regions = [...new Set(states.map(({ node }) => node.region))];
  const down = processes.filter(({ pid }) => pid === 0).map(({ name }) => name);
  const cuts = links.filter(({ cut }) => cut).map(({ from, to }) => `${from} → ${to}`);
  const alone = regions.filter((region) => {
    return states.some(({ node, status }) => {
      return (
        node.region === region && ["ISOLATED", "SUSPECT"].includes(status?.partitionState ?? "")
      );
    });
  });
  const groups = [...new Set(states.flatMap(({ node }) => node.memberOf ?? []))];
  const head = ["REGION", "UP", "LEADER", "APPLIED", "MIRRORS", "PORTS"];
  const rowBy = (key: "region" | "memberOf") => (name: string) => {
    const own = states.filter(({ node }) => node[key] === name);
    return rowOf(name, own);
  };
  return [
    ...(down.length > 0 ? [styleText("red", `down: ${short(down)}`)] : []),
    ...(cuts.length > 0 ? [styleText("red", `cut: ${short(cuts)}`)] : []),
    ...(alone.length > 0 ? [styleText("red", `cut off: ${short(alone)}`)] : []),
    styleText("bold", padded(head, widths)),
    ...regions.map(rowBy("region")),
    ...(groups.length > 0 ? [styleText("bold", "GROUP"), ...groups.map(rowBy("memberOf"))] : []),
  ];
}

const widths = [10, 5, 18, 9, 8, 20];

/** Renders a row from the regional cluster among some nodes, or else from all of them. */
function rowOf(name: string, all: readonly NodeState[]): string {
  const regional = all.filter(({ node }) => node.tier === "regional");
  const cluster = regional.length > 0 ? regional : all;
  const up = all.filter(({ status }) => status !== undefined).length;
  const known = cluster.flatMap(({ status }) => (status === undefined ? [] : [status]));
  const leading = known.find(({ state }) => state === "leader") ?? known[0];
  const mirrors = all.flatMap(({ status }) => status?.mirrors ?? []);
  const oldestMs = Math.max(0, ...mirrors.map(({ stalenessMs }) => stalenessMs));
  // Witnesses serve no clients.
  const serving = all.filter(({ node }) => node.role !== "witness");
  const line = padded(
    [
      name,
      `${up}/${all.length}`,
      leading === undefined ? "not known" : leading.leader || "none",
      String(leading?.appliedIndex ?? "-"),
      mirrors.length === 0 ? "-" : ageOf(oldestMs),
      ports(serving.map(({ node }) => node.address)),
    ],
    widths,
  );
  return up === all.length ? line : styleText("red", line);
}

function ageOf(ms: number): string {
  if (!isKnownAge(ms)) return "unknown";
  return ms < 10_000 ? `${ms} ms` : `${Math.min(9_999, Math.round(ms / 1000))} s`;
}

function short(names: readonly string[]): string {
  return names.length <= 2
    ? names.join(", ")
    : `${names.slice(0, 2).join(", ")} and ${names.length - 2} more`;
}
