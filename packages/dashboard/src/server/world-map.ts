import { readFileSync } from "node:fs";
import { geoNaturalEarth1, geoPath } from "d3-geo";
import { feature } from "topojson-client";
import { findAsset } from "./assets.ts";

/** The world map: the land as one SVG path, and the positions of the regions. */
export interface WorldMap {
  readonly width: number;
  readonly height: number;
  readonly land: string;
  /** Position of each known region, in the path's coordinates. */
  readonly places: Readonly<Record<string, readonly [number, number]>>;
}

/** The land outlines, in the format that `topojson-client` expects. */
type Atlas = Parameters<typeof feature>[0] & {
  readonly objects: { readonly land: Parameters<typeof feature>[1] };
};

const width = 960;
const height = 460;

/**
 * Longitude and latitude by region name prefix. Covers the regions of the local platform and the
 * major clouds.
 */
const coordinates: Readonly<Record<string, readonly [number, number]>> = {
  "us-east": [-77.5, 39],
  "us-central": [-95, 38],
  "us-west": [-119.7, 45.8],
  "eu-west": [-8, 53],
  "eu-central": [10, 48],
  "eu-north": [18, 59.3],
  "eu-south": [9.2, 45.5],
  apac: [139.7, 35.7],
  "ap-northeast": [139.7, 35.7],
  "ap-southeast": [103.8, 1.3],
  "ap-south": [72.9, 19],
  "sa-east": [-46.6, -23.5],
  "af-south": [18.4, -33.9],
  "me-south": [50.6, 26],
  "me-central": [54.4, 24.5],
  "ca-central": [-73.6, 45.5],
  "au-southeast": [151.2, -33.9],
};

/** Draws the map. Regions without known coordinates are omitted. */
export function worldMap(regions: readonly string[]): WorldMap {
  const projection = geoNaturalEarth1().fitSize([width, height], { type: "Sphere" });
  const atlas = JSON.parse(readFileSync(findAsset("land.json") ?? "", "utf8")) as Atlas;
  const drawn = geoPath(projection)(feature(atlas, atlas.objects.land)) ?? "";
  const places = regions.flatMap((region) => {
    const found = Object.keys(coordinates).find((name) => region.startsWith(name));
    const place = found === undefined ? null : projection([...(coordinates[found] ?? [0, 0])]);
    return place === null ? [] : [[region, [Math.round(place[0]), Math.round(place[1])]] as const];
  });
  return {
    width,
    height,
    land: drawn.replace(/\d+\.\d+/g, (number) => String(Math.round(Number(number)))),
    places: Object.fromEntries(places),
  };
}
