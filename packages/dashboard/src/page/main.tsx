import { render, type JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ChartsPage } from "./charts.tsx";
import { Cost } from "./cost.tsx";
import { DataBrowser } from "./data-browser.tsx";
import { RegionDialog, SessionDialog } from "./dialogs.tsx";
import { Events } from "./events.tsx";
import { timeOfDay } from "./format.ts";
import { ClientHeatMap } from "./heat-map.tsx";
import { Conflicts, Sessions } from "./lists.tsx";
import { Linked } from "./names.tsx";
import { NodePage } from "./node-page.tsx";
import { Overview } from "./overview.tsx";
import { Replication } from "./replication.tsx";
import { linkTo, type PageName, pages, useRoute } from "./route.ts";
import { Score } from "./score.tsx";
import { Nodes } from "./sections.tsx";
import type { Message, Seen } from "./state.ts";
import { Backups } from "./backups.tsx";
import { StorePage } from "./stores/store-page.tsx";
import { Stores } from "./stores/stores.tsx";

const reloadMs = 2_000;
/** A poll of silent nodes takes several seconds. After this long, the server itself is silent. */
const silenceMsMax = 10_000;

/** Subscribes to the server's event stream. The browser reconnects automatically. */
function useMessages(): { readonly message: Message | undefined; readonly isLive: boolean } {
  const [message, setMessage] = useState<Message>();
  const [isLive, setLive] = useState(true);
  useEffect(() => {
    const source = new EventSource("/api/stream");
    let watchdog: ReturnType<typeof setTimeout> | undefined;
    source.onmessage = ({ data }) => {
      // A frozen server, or a network that drops packets, leaves the stream open.
      clearTimeout(watchdog);
      watchdog = setTimeout(() => setLive(false), silenceMsMax);
      setLive(true);
      setMessage(JSON.parse(String(data)) as Message);
    };
    source.onerror = () => {
      setLive(false);
      // The browser does not retry a refused stream. If the login has ended, reloading shows its
      // form.
      if (source.readyState === EventSource.CLOSED) setTimeout(() => location.reload(), reloadMs);
    };
    return () => {
      clearTimeout(watchdog);
      source.close();
    };
  }, []);
  return { message, isLive };
}

function Page(): JSX.Element {
  const { message, isLive } = useMessages();
  const { page, subject } = useRoute();
  const [region, setRegion] = useState<string>();
  const [session, setSession] = useState<string>();
  // Close the dialog when one of its links opens another page, so that it does not cover the page.
  useEffect(() => setRegion(undefined), [page, subject]);
  const view = message?.view;
  const failure = message?.error ?? (isLive ? undefined : "the dashboard is not responding");
  if (message === undefined || view === undefined) {
    return <p class="loading">{failure ?? "Connecting to the platform …"}</p>;
  }
  const seen: Seen = { ...message, view };
  const canEnd = seen.actions.some(({ on }) => on === "session");
  const content: Readonly<Record<PageName, () => JSX.Element>> = {
    overview: () => <Overview seen={seen} onRegion={setRegion} />,
    charts: () => <ChartsPage view={view} region={subject} />,
    nodes: () =>
      subject === "" ? (
        <section class="wide tall">
          <h2>Nodes</h2>
          <Nodes nodes={view.nodes} />
        </section>
      ) : (
        <NodePage seen={seen} name={subject} />
      ),
    replication: () => <Replication view={view} />,
    events: () => <Events seen={seen} />,
    data: () => <DataBrowser />,
    stores: () =>
      subject === "" ? <Stores view={view} /> : <StorePage seen={seen} name={subject} />,
    backups: () => <Backups view={view} />,
    conflicts: () => <Conflicts />,
    cost: () => <Cost />,
    sessions: () => (
      <>
        <ClientHeatMap view={view} />
        <Sessions onEnd={canEnd ? setSession : undefined} />
      </>
    ),
  };
  return (
    <div class={failure === undefined ? "" : "outdated"}>
      <Header seen={seen} page={page} failure={failure} />
      <main>{content[page]()}</main>
      {region === undefined ? null : (
        <RegionDialog view={view} region={region} onClose={() => setRegion(undefined)} />
      )}
      {session === undefined ? null : (
        <SessionDialog target={session} onClose={() => setSession(undefined)} />
      )}
    </div>
  );
}

/** The top of every page: the platform's state, navigation and quorum warnings. */
function Header(props: {
  readonly seen: Seen;
  readonly page: PageName;
  /** Why the view is outdated, if it is. */
  readonly failure: string | undefined;
}): JSX.Element {
  const { seen, page, failure } = props;
  const { view } = seen;
  const sentence =
    failure === undefined ? view.sentence : "The state of the platform is not known.";
  return (
    <>
      <header class={failure === undefined ? view.level : "unknown"}>
        <h1>Meridian</h1>
        <p role="status">
          <Linked text={sentence} view={view} />
        </p>
        {page !== "overview" && view.findings.length > 0 ? (
          <a href={linkTo("overview")}>all problems</a>
        ) : null}
        {seen.isChecked && failure === undefined ? <Score seen={seen} /> : null}
      </header>
      <nav>
        {pages.map((name) => (
          <a href={linkTo(name)} aria-current={name === page ? "page" : undefined}>
            {name}
          </a>
        ))}
        <form class="visitor" method="post" action="/logout">
          {seen.isReadOnly ? <span class="quiet">read-only</span> : null}
          {seen.login === "none" ? null : <button type="submit">Log out</button>}
        </form>
      </nav>
      {failure === undefined ? null : (
        <p class="since" role="alert">
          {`Not updated since ${timeOfDay(view.atMs)}: ${failure}. Everything below is from then.`}
        </p>
      )}
      <div class="banners" role="alert">
        {view.clusters.map(({ warning }) =>
          warning === undefined ? null : (
            <p class="banner warning">
              <Linked text={warning} view={view} />
            </p>
          ),
        )}
      </div>
    </>
  );
}

const target = document.getElementById("page");
if (target !== null) {
  target.replaceChildren();
  render(<Page />, target);
}
