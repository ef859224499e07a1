import { RegionalMember } from "@meridian/region";
import type { GroupMemberOptions } from "@meridian/replica";
import {
  type GroupOptions,
  NodeClock,
  type Part,
  Scene,
  SessionClient,
} from "@meridian/replica/harness";
import type { Traces, TraceSpan } from "@meridian/serving";
import { expect, test } from "vitest";

import { joinEdge } from "./support/edge.ts";

interface Noted {
  readonly node: string;
  readonly name: string;
  readonly parent: string;
  readonly traceparent: string;
  end: string | undefined;
}

const contextOf = (span: number): string =>
  `00-${"a".repeat(32)}-${String(span + 1).padStart(16, "0")}-01`;

/** Records the spans of all nodes. */
class Notebook {
  readonly spans: Noted[] = [];

  of(node: string): Traces {
    const begin = (name: string, parent: string): TraceSpan => {
      const traceparent = contextOf(this.spans.length + 1);
      const span: Noted = { node, name, parent, traceparent, end: undefined };
      this.spans.push(span);
      return { traceparent, end: (code = "ok") => (span.end = code) };
    };
    return {
      request: (_operation, traceparent) => {
        return traceparent === "" ? undefined : begin("request", traceparent);
      },
      step: begin,
    };
  }

  /** Lists, in order, the nodes that have a span called `name` under the given parent span. */
  below(parent: string | undefined, name: string): readonly string[] {
    const found = this.spans.filter((span) => span.parent === parent && span.name === name);
    return found.map(({ node }) => node).toSorted();
  }
}

const plans = ["eu-west", "us-west"].map((cluster) => ({ cluster, voters: 3 }));

function regional(scene: Scene, notebook: Notebook): Partial<GroupOptions> {
  return {
    make: (options: GroupMemberOptions): Part => {
      const { node } = options.place;
      const traces = notebook.of(node);
      const member = new RegionalMember({ ...options, traces, follow: scene.follow(node) });
      return {
        member: member.member,
        services: () => member.services(),
        stop: () => member.stop(),
      };
    },
  };
}

test("a recorded write is one trace from its client to other regions and edges", async () => {
  const scene = new Scene(3, plans);
  const notebook = new Notebook();
  const [europePlan, westPlan] = plans;
  if (!europePlan || !westPlan) throw new Error("two plans");
  const europe = await scene.group(europePlan, regional(scene, notebook));
  const west = await scene.group(westPlan, regional(scene, notebook));
  const [leader, far] = [await europe.led(), await west.led()];
  const clock = new NodeClock(scene.clock, 0);
  const edge = joinEdge(scene, "edge", { clock, traces: notebook.of("edge") });
  await scene.until("the edge has its mirror", () => edge.ready);
  const follower = europe.names.find((name) => name !== leader.place.node) ?? "";
  const client = new SessionClient(scene, "client", 1, 60_000);
  await client.open(follower);

  const path = "/regions/eu-west/secret";
  const create = { path, data: Buffer.from("1"), mode: 0 };
  const recorded = client.write({ create, traceparent: contextOf(0) });
  const silent = client.create("/regions/eu-west/other");
  await scene.answered(recorded, silent);
  await scene.until("the edge has the change", () => edge.tree.get(path) !== undefined);

  const { spans } = notebook;
  const request = spans.find(({ name }) => name === "request");
  expect(request).toMatchObject({ node: follower, parent: contextOf(0) });
  const steps = ["forward", "append", "quorum", "apply", "arrive"].map((step) => {
    return [step, notebook.below(request?.traceparent, step)];
  });
  expect(Object.fromEntries(steps)).toEqual({
    forward: [follower],
    append: europe.names.toSorted(),
    quorum: [leader.place.node],
    apply: [leader.place.node],
    arrive: [far.place.node],
  });
  const arrival = spans.find(({ name }) => name === "arrive");
  expect(notebook.below(arrival?.traceparent, "arrive")).toEqual(["edge"]);
  expect(spans).toHaveLength(9);
  expect(spans.filter(({ end }) => end !== "ok")).toEqual([]);
  edge.stop();
});

test("spans end when the leader is lost before it has a quorum", async () => {
  const scene = new Scene(4, plans.slice(0, 1));
  const notebook = new Notebook();
  const [plan] = plans;
  if (!plan) throw new Error("a plan");
  const group = await scene.group(plan, regional(scene, notebook));
  const leader = await group.led();
  const client = new SessionClient(scene, "client", 1, 60_000);
  await client.open(leader.place.node);
  const others = group.names.filter((name) => name !== leader.place.node);
  scene.link([leader.place.node], others, { cut: true });
  const create = { path: "/regions/eu-west/a", data: Buffer.from("1"), mode: 0 };
  client.write({ create, traceparent: contextOf(0) });
  await scene.run(10_000);
  scene.heal();
  await scene.until("the old leader follows", () => !leader.replica.isLeader);
  await scene.run(2_000);
  const quorum = notebook.spans.find(({ name }) => name === "quorum");
  expect(quorum).toMatchObject({ node: leader.place.node, end: "NOT_LEADER" });
});
