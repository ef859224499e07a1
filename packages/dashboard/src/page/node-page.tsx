import type { JSX } from "preact";
import type { NodeReport, NodeRow, View } from "../server/view.ts";
import { Charts } from "./charts.tsx";
import { concerns, filterEvents, isOngoingAlarm } from "./event-filter.ts";
import { TimeLine } from "./events.tsx";
import { amount, bytes, duration, unknown } from "./format.ts";
import { Linked } from "./names.tsx";
import { linkTo } from "./route.ts";
import type { Seen } from "./state.ts";

type Fact = readonly [label: string, value: string];

const eventsMax = 10;

/** The page of one node: its alarms, version, state, events and charts. */
export function NodePage(props: { readonly seen: Seen; readonly name: string }): JSX.Element {
  const { seen, name } = props;
  const { view } = seen;
  const node = view.nodes.find((each) => each.name === name);
  if (node === undefined) return <p class="bad note">{`The platform has no node ${name}.`}</p>;
  const events = filterEvents(seen.events, {}).filter((event) => {
    return (
      concerns(event, name) &&
      !node.report?.alarms.some(({ text }) => isOngoingAlarm(event) && text === event.text)
    );
  });
  return (
    <>
      <section class="wide">
        <h2 class="title">
          {name}
          <a href={linkTo("charts", node.region)}>{`compare within ${node.region}`}</a>
        </h2>
        <Alarms node={node} />
        <dl class="facts">
          {factsOf(node, view).map(([label, value]) => (
            <div>
              <dt>{label}</dt>
              <dd>{label === "leader" ? <Linked text={value} view={view} /> : value}</dd>
            </div>
          ))}
        </dl>
      </section>
      <Charts scope={{ node: name }} />
      <section>
        <h2>Events</h2>
        <TimeLine events={events.slice(0, eventsMax)} seen={seen} hasAlarmsApart />
      </section>
    </>
  );
}

function Alarms({ node }: { readonly node: NodeRow }): JSX.Element {
  const { report, verdict, reason } = node;
  if (report === undefined) {
    return (
      <>
        <p class={`banner ${verdict}`}>{reason}</p>
        <p class="note">
          If its process is running, check the network to {node.address}. Otherwise start it again:
          it catches up by itself, and its log gives the reason if it exits. If its machine or disk
          is lost, replace the member (docs/operating/members.md).
        </p>
      </>
    );
  }
  if (report.alarms.length === 0 && verdict === "good") return <p class="good">No alarms.</p>;
  const isTold = verdict === "good" || report.alarms.some(({ text }) => text === reason);
  return (
    <>
      {isTold ? null : <p class={`banner ${verdict}`}>{reason}</p>}
      {report.alarms.map(({ kind, text, level }) => (
        <p class={`banner ${level}`}>
          <b>{kind}</b> {text}
        </p>
      ))}
    </>
  );
}

function factsOf(node: NodeRow, view: View): readonly Fact[] {
  const { report, role, group, cluster, region, address, state } = node;
  const place: readonly Fact[] = [
    ["state", state === "unknown" ? "not known" : state],
    ["role", group === "" ? role : `${role}, site ${group}`],
    ["cluster", cluster],
    ["region", region],
    ["address", address],
  ];
  if (report === undefined) return place;
  return [
    ["version", report.version || unknown],
    ["uptime", duration(report.uptimeMs)],
    ...place,
    ...(role === "edge" ? [] : raftFactsOf(cluster, report, view)),
    ["znodes", amount(report.znodes)],
    ["SDK clients", amount(node.connections)],
    ["watches", amount(node.watches)],
    ["memory", bytes(node.memoryBytes)],
    ["free disk space", bytes(report.diskFreeBytes)],
    ["event loop delay, p99", duration(node.loopDelayMs)],
    ["errors since start", errorsOf(report)],
  ];
}

function raftFactsOf(cluster: string, report: NodeReport, { clusters }: View): readonly Fact[] {
  // Only a leader knows how far the log reaches.
  const led = clusters.find(({ name, leader }) => name === cluster && leader !== "");
  const behind = led && amount(Math.max(0, led.commitIndex - report.appliedIndex));
  return [
    ["leader", report.leader || "none"],
    ["term", amount(report.term)],
    ["applied index", amount(report.appliedIndex)],
    ["entries behind", behind ?? "not known"],
  ];
}

function errorsOf({ errors }: NodeReport): string {
  if (errors === undefined) return unknown;
  const sorted = errors.toSorted((a, b) => b.count - a.count);
  return sorted.map(({ code, count }) => `${amount(count)} ${code}`).join(", ") || "none";
}
