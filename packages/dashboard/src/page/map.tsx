import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Condition } from "../server/region-health.ts";
import type { View } from "../server/view.ts";
import type { WorldMap } from "../server/world-map.ts";
import { clientsText } from "./sections.tsx";

/** Map markers. Each condition has a distinct shape as well as a distinct colour. */
const markers: Readonly<Record<Condition, { readonly path: string; readonly label: string }>> = {
  healthy: { path: "M-7 0a7 7 0 1 0 14 0a7 7 0 1 0-14 0", label: "healthy" },
  slow: { path: "M0-10 9 0 0 10-9 0z", label: "slow" },
  degraded: { path: "M0-10 10 7H-10z", label: "node fault or alarm" },
  unavailable: { path: "M-7-7H7V7H-7z", label: "cut off or no writes" },
  down: { path: "M-5-9 0-4 5-9 9-5 4 0 9 5 5 9 0 4-5 9-9 5-4 0-9-5z", label: "down" },
  unknown: { path: "M-6 0a6 6 0 1 0 12 0a6 6 0 1 0-12 0", label: "not known" },
};

/** The inhabited part of the map, as fractions of its width and height. */
const crop = { left: 0.1, top: 0.03, width: 0.86, height: 0.82 };
const haloRadiusMax = 44;
/** Maximum number of region labels that fit on a phone. */
const labelsMax = 4;

/** Shows the condition and the share of clients of each region on a world map. */
export function RegionMap(props: {
  readonly view: View;
  readonly onRegion: (name: string) => void;
}): JSX.Element | null {
  const { view, onRegion } = props;
  const map = useWorldMap(view);
  if (view.regions.length < 2) return null;
  // Regions with custom names have no known coordinates.
  if (map === undefined || Object.keys(map.places).length === 0) return null;
  const leader = view.clusters.find(({ name }) => name === "global")?.leaderRegion;
  const most = Math.max(1, ...view.regions.map(({ clients }) => clients));
  const placed = view.regions.flatMap((region) => {
    const place = map.places[region.name];
    return place === undefined ? [] : [{ ...region, x: place[0], y: place[1] }];
  });
  const omitted = view.regions.flatMap(({ name }) => (name in map.places ? [] : name));
  const { width, height } = map;
  const box = [crop.left * width, crop.top * height, crop.width * width, crop.height * height];
  return (
    <section>
      <svg
        class={placed.length > labelsMax ? "map crowded" : "map"}
        viewBox={box.join(" ")}
        role="img"
        aria-label="Regions"
      >
        <path class="land" d={map.land} />
        {placed.map(({ x, y, clients }) => (
          <circle class="halo" cx={x} cy={y} r={haloRadiusMax * Math.sqrt(clients / most)} />
        ))}
        {placed.map(({ name, x, y, condition, details, clients, isCounted }) => (
          <g class="region" transform={`translate(${x} ${y})`} onClick={() => onRegion(name)}>
            {name === leader ? <circle class="leader" r={14} /> : null}
            <path class={`marker ${condition}`} d={markers[condition].path} />
            <text {...labelPlace(name, map)}>{name}</text>
            <title>
              {[
                name,
                ...details,
                `SDK clients: ${clientsText({ clients, isCounted, condition })}`,
              ].join("\n")}
            </title>
          </g>
        ))}
      </svg>
      <Legend />
      {omitted.length === 0 ? null : (
        <p class="legend omitted">{`Not on the map, location unknown: ${omitted.join(", ")}`}</p>
      )}
    </section>
  );
}

function Legend(): JSX.Element {
  const entry = (shape: JSX.Element, label: string): JSX.Element => (
    <li>
      <svg viewBox="-11 -11 22 22" aria-hidden="true">
        {shape}
      </svg>
      {label}
    </li>
  );
  return (
    <ul class="legend">
      {Object.entries(markers).map(([condition, { path, label }]) => {
        return entry(<path class={`marker ${condition}`} d={path} />, label);
      })}
      {entry(<circle class="leader" r={9} />, "global leader")}
      {entry(<circle class="halo" r={10} />, "SDK clients (circle area)")}
    </ul>
  );
}

function useWorldMap({ regions }: View): WorldMap | undefined {
  const [map, setMap] = useState<WorldMap>();
  useEffect(() => {
    const controller = new AbortController();
    fetch("/api/map", { signal: controller.signal })
      .then((response) => (response.ok ? (response.json() as Promise<WorldMap>) : undefined))
      .then(setMap, () => undefined);
    return () => controller.abort();
  }, [regions.map(({ name }) => name).join(" ")]);
  return map;
}

/** Places a label on the side of its marker that faces away from close neighbours. */
function labelPlace(name: string, { places }: WorldMap): object {
  const [x = 0, y = 0] = places[name] ?? [];
  const near = Object.values(places).filter(([otherX, otherY]) => {
    return otherX !== x && Math.abs(otherX - x) < 110 && Math.abs(otherY - y) < 40;
  });
  if (near.length === 0) return { y: 35, "text-anchor": "middle" };
  if (near.every(([otherX]) => otherX < x)) return { x: 22, y: 6 };
  const isNorthmost = near.every(([, otherY]) => otherY > y);
  return { y: isNorthmost ? -22 : 35, "text-anchor": "middle" };
}
