import type { JSX } from "preact";
import { aftermath } from "./aftermath.ts";
import { Backends } from "./backends.tsx";
import { filterEvents, isOngoingAlarm } from "./event-filter.ts";
import { EventBand, TimeLine } from "./events.tsx";
import { RegionMap } from "./map.tsx";
import { Linked } from "./names.tsx";
import { ScoreGaps } from "./score.tsx";
import { Clusters, HealthMatrix } from "./sections.tsx";
import type { Seen } from "./state.ts";
import { StoreSummary } from "./stores/stores.tsx";
import { Table } from "./table.tsx";

const listedMax = 6;

/** The overview page: problems, stores, the map, health by region, clusters and recent events. */
export function Overview(props: {
  readonly seen: Seen;
  readonly onRegion: (name: string) => void;
}): JSX.Element {
  const { seen, onRegion } = props;
  const { view, checks, events } = seen;
  const after = aftermath(seen);
  const recent = filterEvents(events, {}).filter((event) => !isOngoingAlarm(event));
  return (
    <>
      <Problems seen={seen} />
      <Stranded seen={seen} />
      <StoreSummary view={view} />
      <RegionMap view={view} onRegion={onRegion} />
      <section>
        <h2>Health by region</h2>
        <HealthMatrix view={view} checks={checks} onRegion={onRegion} />
      </section>
      <Backends view={view} />
      <section>
        <h2>Clusters</h2>
        <Clusters view={view} />
        <ScoreGaps seen={seen} />
      </section>
      <section class="recent">
        <h2 class="title">
          Recent events <a href="#events">all events</a>
        </h2>
        <EventBand events={events} nowMs={view.atMs} />
        {after === undefined ? null : <p>{after}</p>}
        <TimeLine events={recent.slice(0, listedMax)} seen={seen} hasAlarmsApart />
      </section>
    </>
  );
}

function Problems({ seen: { view } }: { readonly seen: Seen }): JSX.Element | null {
  const listed = view.findings.filter(({ kind, subject, text }) => {
    if (view.sentence.includes(text)) return false;
    return kind !== "zone" || !view.stranded?.some(({ prefix }) => prefix === subject);
  });
  if (listed.length === 0) return null;
  const items = listed.map(({ text, verdict, isNotice }) => (
    <li class={verdict === "unknown" ? verdict : isNotice ? "notice" : "fault"}>
      <Linked text={text} view={view} />
    </li>
  ));
  return (
    <section class="wide problems note">
      <h2>Problems</h2>
      <ul>{items.slice(0, listedMax)}</ul>
      {items.length <= listedMax ? null : (
        <details>
          <summary>{`${items.length - listedMax} more`}</summary>
          <ul>{items.slice(listedMax)}</ul>
        </details>
      )}
    </section>
  );
}

/** Lists the zones whose owner is lost, each with the command that gives it a new one. */
function Stranded({ seen: { view } }: { readonly seen: Seen }): JSX.Element | null {
  const { stranded, clusters } = view;
  if (stranded === undefined && clusters.some(({ isLost }) => isLost)) {
    return (
      <p class="wide unknown">Not known: which zones are stranded. No node supplied the zones.</p>
    );
  }
  if (stranded === undefined || stranded.length === 0) return null;
  return (
    <section class="wide">
      <h2>Stranded zones</h2>
      <Table heads={["zone", "owner", "repair, if the owner will not return"]}>
        {stranded.map(({ prefix, owner, remedy }) => (
          <tr>
            <th scope="row" class="bad">
              {prefix}
            </th>
            <td>{owner}</td>
            <td>{remedy === "" ? "no command would help now" : <code>{remedy}</code>}</td>
          </tr>
        ))}
      </Table>
      <p class="quiet">
        A repair gives up the writes that only the owner had. <code>meridian plan lose</code> tells
        how many, and what to do where no command helps.
      </p>
    </section>
  );
}
