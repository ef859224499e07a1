import type { Verdict } from "@meridian/admin";
import type { JSX } from "preact";
import type { CopyCell, ExpectedLoss } from "../server/replication.ts";
import type { View } from "../server/view.ts";
import { duration } from "./format.ts";
import { Table } from "./table.tsx";

/** Round-trip times between regions. Rows are sources and columns are destinations. */
export function LatencyMatrix({ view }: { readonly view: View }): JSX.Element {
  return (
    <Matrix view={view} origins={view.copies.rows.map(({ region }) => region)}>
      {([, , roundTripMs, isConnected], title, verdict) => {
        if (isConnected === 0)
          return (
            <td class="bad" title={`${title}: no connection`}>
              cut
            </td>
          );
        // A link that delivers nothing keeps its last measurement.
        if (roundTripMs === 0 || verdict !== "good")
          return <Unknown title={`${title}: not measured`} />;
        const grade = roundTripMs < 100 ? "near" : roundTripMs < 200 ? "" : "far";
        return (
          <td class={grade} title={`${title}: ${roundTripMs} ms`}>
            {roundTripMs}
          </td>
        );
      }}
    </Matrix>
  );
}

/** Shows the staleness of each region's mirrors of the other clusters. */
export function AgeMatrix({ view }: { readonly view: View }): JSX.Element {
  return (
    <Matrix view={view} origins={view.copies.origins}>
      {([ageMs, behind, , isConnected], title, verdict) => {
        // Without an answer from the origin, a young copy may only be beginning to age.
        const grade = verdict !== "good" ? "slow" : behind === null ? "" : "good";
        const lag = behind === null ? "" : `, ${behind} entries behind`;
        const more = `${title}: at most ${duration(ageMs)} old${lag}`;
        const text = ageMs < 100_000 ? (ageMs / 1000).toFixed(1) : duration(ageMs);
        return (
          <td class={isConnected === 0 ? "bad" : grade} title={more}>
            {text}
          </td>
        );
      }}
    </Matrix>
  );
}

function Matrix(props: {
  readonly view: View;
  readonly origins: readonly string[];
  readonly children: (cell: CopyCell, title: string, verdict: Verdict) => JSX.Element;
}): JSX.Element {
  const { view, origins, children } = props;
  const { copies } = view;
  const columns = origins.map((origin) => copies.origins.indexOf(origin));
  return (
    <Table class="grid" heads={["", ...origins]}>
      {copies.rows.map(({ region, cells, judgements }) => (
        <tr>
          <th scope="row">{region}</th>
          {columns.map((column) => {
            const cell = cells[column];
            const origin = copies.origins[column] ?? "";
            const judged = judgements[column];
            if (!judged) return <td class="none">{origin === region ? "·" : "–"}</td>;
            if (!cell) return <Unknown title={judged.reason} />;
            return children(cell, `${region} from ${origin}`, judged.verdict);
          })}
        </tr>
      ))}
    </Table>
  );
}

function Unknown({ title }: { readonly title: string }): JSX.Element {
  return (
    <td class="unknown" title={title}>
      ?
    </td>
  );
}

/** Shows the expected data loss if a region failed permanently. */
export function Losses({ view }: { readonly view: View }): JSX.Element {
  return (
    <Table heads={["if this fails now", "entries lost", "time span lost"]}>
      {view.losses.map((loss) => (
        <tr>
          <th scope="row">
            {view.clusters.some((it) => it.name === loss.cluster && it.isGroup) && "a region of "}
            {loss.cluster === "global" ? "the global tier" : loss.cluster}
          </th>
          <LostEntries {...loss} />
          <td class={loss.ageMs === undefined ? "unknown" : ""}>
            {loss.ageMs === undefined
              ? "not known"
              : loss.ageMs === 0
                ? ""
                : `≤ ${duration(loss.ageMs)}`}
          </td>
        </tr>
      ))}
    </Table>
  );
}

function LostEntries({ entries, ageMs, reason, whole }: ExpectedLoss): JSX.Element {
  // A copy that lacks nothing at one poll may lack the next write. Only a quorum rules that out.
  const isSafe = entries === 0 && ageMs === 0;
  const none = isSafe ? "none" : "none at the last poll";
  const count = entries === undefined ? "not known" : entries === 0 ? none : `≤ ${entries}`;
  if (whole.length > 0) {
    return <td class="warning">{`all of ${whole.join(", ")}; else ${count}`}</td>;
  }
  return (
    <td class={entries === undefined ? "unknown" : isSafe ? "good" : ""} title={reason}>
      {count}
    </td>
  );
}
