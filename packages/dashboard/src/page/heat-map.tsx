import type { JSX } from "preact";
import type { View } from "../server/view.ts";
import { amount } from "./format.ts";
import { linkTo } from "./route.ts";
import { clientsText } from "./sections.tsx";

/** Shows each node's client connections, by region. Stronger colours mean more clients. */
export function ClientHeatMap({ view }: { readonly view: View }): JSX.Element {
  const most = Math.max(1, ...view.nodes.map(({ connections }) => connections));
  return (
    <section class="wide">
      <h2>SDK connections by region and node</h2>
      <div class="heat">
        {view.regions.map(({ name: region, ...count }) => (
          <div>
            <b>
              {region} <span class="quiet">{clientsText(count)}</span>
            </b>
            <span class="cells">
              {view.nodes
                .filter((node) => node.region === region)
                .map(({ name, connections, report, state }) => (
                  <a
                    href={linkTo("nodes", name)}
                    class={report === undefined ? state : ""}
                    style={{ "--heat": connections / most }}
                  >
                    <small>{name}</small>
                    {report !== undefined
                      ? amount(connections)
                      : state === "down"
                        ? state
                        : "not known"}
                  </a>
                ))}
            </span>
          </div>
        ))}
      </div>
      <p class="legend">
        0 <i class="scale" />{" "}
        {`${amount(most)} per node. Clients of the etcd and ZooKeeper doors are not counted.`}
      </p>
    </section>
  );
}
