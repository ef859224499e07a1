import type { JSX } from "preact";
import { duration } from "./format.ts";
import { Lacking, Note, useAnswer } from "./query.tsx";
import { Table } from "./table.tsx";

/** A value that lost a conflict, as reported by the server. */
interface Loss {
  readonly id: string;
  readonly path: string;
  readonly data: string;
  readonly region: string;
  readonly timeMs: number;
  readonly reason: string;
  readonly lostTo: string;
}

/** The nodes or regions that could not be asked. */
interface Gaps {
  readonly unreachable?: readonly string[];
}

/** Lists values that lost to concurrent writes. */
export function Conflicts(): JSX.Element {
  const { answer, error } = useAnswer<Gaps & { readonly entries: readonly Loss[] }>("ask/journal");
  return (
    <section class="wide">
      <h2>Values that lost to concurrent writes</h2>
      <Lacking what="the conflicts" of={answer?.unreachable} />
      <Note
        error={error}
        isEmpty={answer?.entries.length === 0 && !answer.unreachable?.length}
        empty="No conflicts."
      />
      {answer === undefined || answer.entries.length === 0 ? null : (
        <Table heads={["time", "path", "value", "written in", "lost to", "reason"]}>
          {answer.entries.map((loss) => (
            <tr>
              <td>{new Date(loss.timeMs).toLocaleString("en-GB")}</td>
              <th scope="row">{loss.path}</th>
              <td>{loss.data.slice(0, 80)}</td>
              <td>{loss.region}</td>
              <td>{loss.lostTo}</td>
              <td>{loss.reason}</td>
            </tr>
          ))}
        </Table>
      )}
    </section>
  );
}

interface ListedSession {
  readonly cluster: string;
  readonly session: number;
  readonly timeoutMs: number;
  readonly silentMs?: number;
  readonly ephemerals: number;
  readonly client?: string;
  readonly region?: string;
}

/** Lists open sessions, each with a button to close it. */
export function Sessions(props: {
  readonly onEnd: ((target: string) => void) | undefined;
}): JSX.Element {
  const { onEnd } = props;
  const { answer, error } = useAnswer<Gaps & { readonly sessions: readonly ListedSession[] }>(
    "ask/sessions",
  );
  return (
    <section class="wide">
      <h2>Sessions</h2>
      <Lacking what="the sessions and clients" of={answer?.unreachable} />
      <Note
        error={error}
        isEmpty={answer?.sessions.length === 0 && !answer.unreachable?.length}
        empty="No open sessions."
      />
      {answer === undefined || answer.sessions.length === 0 ? null : (
        <Table
          heads={["session", "cluster", "client", "region", "ephemeral znodes", "last seen", ""]}
        >
          {answer.sessions.map((session) => (
            <tr>
              <th scope="row">{session.session}</th>
              <td>{session.cluster}</td>
              <td>
                {session.client ?? (answer.unreachable?.length ? "not known" : "not connected")}
              </td>
              <td>{session.region ?? ""}</td>
              <td class="number">{session.ephemerals}</td>
              <td class="number">
                {session.silentMs === undefined
                  ? "not known"
                  : `${duration(session.silentMs)} ago, timeout ${duration(session.timeoutMs)}`}
              </td>
              <td>
                {onEnd === undefined ? null : (
                  <button
                    type="button"
                    class="destructive"
                    onClick={() => onEnd(`${session.cluster}/${session.session}`)}
                  >
                    End
                  </button>
                )}
              </td>
            </tr>
          ))}
        </Table>
      )}
    </section>
  );
}
