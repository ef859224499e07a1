import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ask, duration } from "./state.ts";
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

/** Lists values that lost to concurrent writes. */
export function Conflicts(): JSX.Element {
  const { answer, error } = useAnswer<{ readonly entries: readonly Loss[] }>("ask/journal");
  return (
    <section class="wide">
      <h2>Values that lost to others written at the same time</h2>
      <Note error={error} isEmpty={answer?.entries.length === 0} empty="No value has lost." />
      {answer === undefined || answer.entries.length === 0 ? null : (
        <Table heads={["when", "path", "value", "written in", "lost to", "why"]}>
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
  const { answer, error } = useAnswer<{ readonly sessions: readonly ListedSession[] }>(
    "ask/sessions",
  );
  return (
    <section class="wide">
      <h2>Sessions</h2>
      <Note error={error} isEmpty={answer?.sessions.length === 0} empty="No session is open." />
      {answer === undefined || answer.sessions.length === 0 ? null : (
        <Table heads={["session", "cluster", "client", "region", "ephemeral nodes", "silent", ""]}>
          {answer.sessions.map((session) => (
            <tr>
              <th scope="row">{session.session}</th>
              <td>{session.cluster}</td>
              <td>{session.client ?? "not connected"}</td>
              <td>{session.region ?? ""}</td>
              <td class="number">{session.ephemerals}</td>
              <td class="number">
                {session.silentMs === undefined
                  ? ""
                  : `${duration(session.silentMs)} of ${duration(session.timeoutMs)}`}
              </td>
              <td>
                {onEnd === undefined ? null : (
                  <button
                    type="button"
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

/** Polls an API path immediately and then every five seconds while the component is mounted. */
export function useAnswer<T>(path: string): {
  readonly answer: T | undefined;
  readonly error: string;
} {
  const [answer, setAnswer] = useState<T>();
  const [error, setError] = useState("");
  useEffect(() => {
    const look = (): void => {
      ask<T>(path, {}).then(
        (found) => {
          setAnswer(found);
          setError("");
        },
        (failure: unknown) => setError((failure as Error).message),
      );
    };
    look();
    const timer = setInterval(look, 5_000);
    return () => clearInterval(timer);
  }, [path]);
  return { answer, error };
}

/** Shows an error or empty-state message in place of a list. */
export function Note(props: {
  readonly error: string;
  readonly isEmpty: boolean;
  readonly empty: string;
}): JSX.Element | null {
  if (props.error !== "") return <p class="bad">{props.error}</p>;
  return props.isEmpty ? <p class="quiet">{props.empty}</p> : null;
}
