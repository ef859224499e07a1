import { useEffect, useState } from "preact/hooks";
import type { JSX } from "preact";
import type { WorldMap } from "../server/world-map.ts";
import type { Health, RegionRow, View } from "../server/view.ts";

/** The regions on a map of the world, each coloured by its worst check. */
export function RegionMap({ view }: { readonly view: View }): JSX.Element | null {
  const [map, setMap] = useState<WorldMap>();
  const names = view.regions.map(({ name }) => name).join(" ");
  useEffect(() => {
    const controller = new AbortController();
    fetch("/api/map", { signal: controller.signal })
      .then((response) => response.json() as Promise<WorldMap>)
      .then(setMap, () => undefined);
    return () => controller.abort();
  }, [names]);
  // Regions with custom names have no known coordinates.
  if (map === undefined || Object.keys(map.places).length === 0) return null;
  const leader = view.clusters.find(({ name }) => name === "global")?.leaderRegion;
  const from = leader === undefined ? undefined : map.places[leader];
  return (
    <section class="wide">
      <svg
        class="map"
        viewBox={`0 0 ${map.width} ${Math.round(map.height * inhabited)}`}
        role="img"
        aria-label="Regions"
      >
        <path class="land" d={map.land} />
        {view.regions.map(({ name }) => {
          const to = map.places[name];
          if (from === undefined || to === undefined || name === leader) return null;
          return <line class="link" x1={from[0]} y1={from[1]} x2={to[0]} y2={to[1]} />;
        })}
        {view.regions.map((region) => {
          const [x, y] = map.places[region.name] ?? [];
          if (x === undefined || y === undefined) return null;
          return (
            <g class={`region ${worst(region)}`} transform={`translate(${x} ${y})`}>
              <circle r={region.name === leader ? 9 : 6} />
              <text {...besides(region.name, map)}>{region.name}</text>
              <title>{`${region.name}: ${region.details.join(", ")}`}</title>
            </g>
          );
        })}
      </svg>
    </section>
  );
}

/** Share of the map's height above the empty south. */
const inhabited = 0.87;

function worst({ health }: RegionRow): Health {
  const order: readonly Health[] = ["bad", "warning", "good"];
  return order.find((each) => health.includes(each)) ?? "none";
}

/** Positions a region's label, on the left if another region is close on the right. */
function besides(name: string, { places }: WorldMap): object {
  const [x = 0, y = 0] = places[name] ?? [];
  const isCrowded = Object.values(places).some(([otherX, otherY]) => {
    return otherX > x && otherX - x < 90 && Math.abs(otherY - y) < 16;
  });
  return isCrowded ? { x: -11, y: 4, "text-anchor": "end" } : { x: 11, y: 4 };
}
