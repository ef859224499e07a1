import type { FleetCost } from "@meridian/admin";
import type { JSX } from "preact";
import { Lacking, Note, useAnswer } from "./query.tsx";
import { Table } from "./table.tsx";

/** Shows the cost since the nodes started, by tier, region and link. */
export function Cost(): JSX.Element {
  const { answer, error } = useAnswer<FleetCost>("ask/cost");
  if (answer === undefined) return <Note error={error} isEmpty empty="Loading …" />;
  const { tiers, regions, total, links, source, date } = answer;
  return (
    <>
      <section>
        <h2>Cost of cross-region traffic</h2>
        <Lacking what="the operations and traffic" of={answer.unreachable} />
        <Table heads={["", "operations", "dollars", "per million"]}>
          {[total, ...tiers, ...regions].map((share) => (
            <tr>
              <th scope="row">{share.name}</th>
              <td class="number">{share.operations.toLocaleString("en")}</td>
              <td class="number">{dollars(share.dollars)}</td>
              <td class="number">
                {share.dollarsPerMillion === undefined ? "–" : dollars(share.dollarsPerMillion)}
              </td>
            </tr>
          ))}
        </Table>
        <p class="quiet">{`Since the nodes started. ${source}, ${date}.`}</p>
      </section>
      <section>
        <h2>Traffic between regions</h2>
        <Table heads={["from", "to", "MB", "dollars"]}>
          {links.map((link) => (
            <tr>
              <th scope="row">{link.from}</th>
              <td>{link.to}</td>
              <td class="number">{(link.bytes / 1e6).toFixed(1)}</td>
              <td class="number">{dollars(link.dollars)}</td>
            </tr>
          ))}
        </Table>
      </section>
    </>
  );
}

function dollars(sum: number): string {
  if (sum > 0 && sum < 0.0001) return "< 0.0001";
  return sum >= 1 || sum === 0 ? sum.toFixed(2) : sum.toPrecision(2);
}
