import type { Stat } from "@meridian/client";
import { escapeJson } from "@meridian/input";

/** Data in JSON output: text, or base64 if `encoding` is set. */
export interface EncodedData {
  readonly data: string;
  readonly encoding?: "base64";
}

/** Encodes data for JSON output: valid UTF-8 as text, and anything else as base64. */
export function encodeData(bytes: Uint8Array): EncodedData {
  try {
    return { data: new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes) };
  } catch {
    return { data: Buffer.from(bytes).toString("base64"), encoding: "base64" };
  }
}

/** Formats data on one line, safe for a terminal: quoted text, or `base64:…` for binary data. */
export function dataText(bytes: Uint8Array): string {
  const { data, encoding } = encodeData(bytes);
  return encoding === undefined ? escapeJson(JSON.stringify(data)) : `${encoding}:${data}`;
}

const briefMax = 60;

/** Formats truncated data for a table cell. Text that contains quotes is not quoted again. */
export function briefText(bytes: Uint8Array): string {
  const { data, encoding } = encodeData(bytes.subarray(0, 4 * briefMax));
  const text = encoding === undefined && data.includes('"') ? data : dataText(bytes);
  return text.length > briefMax ? `${text.slice(0, briefMax)}…` : text;
}

/**
 * Converts a node's metadata for JSON output. `origin` and `vector` appear only for eventual zones.
 */
export function statJson({ origin, vector, ...stat }: Stat): object {
  return origin === "" ? stat : { ...stat, origin, vector: vectorJson(vector) };
}

/** Formats metadata as one `name value` pair per line. */
export function statText({ origin, vector, ctimeMs, mtimeMs, former, ...stat }: Stat): string {
  const rows: [string, string | number][] = [
    ...Object.entries<number>(stat),
    ["ctime", isoTime(ctimeMs)],
    ["mtime", isoTime(mtimeMs)],
  ];
  if (former !== undefined) {
    const { czxid, mzxid, pzxid } = former;
    rows.push(["formerCzxid", czxid], ["formerMzxid", mzxid], ["formerPzxid", pzxid]);
  }
  if (origin !== "") rows.push(["origin", origin], ["vector", JSON.stringify(vectorJson(vector))]);
  return rows.map(([name, value]) => `${name.padEnd(15)} ${value}\n`).join("");
}

/** Formats a timestamp as ISO 8601 in UTC. */
export function isoTime(ms: number): string {
  return new Date(ms).toISOString();
}

function vectorJson(vector: Stat["vector"]): Readonly<Record<string, number>> {
  return Object.fromEntries(vector.map(({ region, counter }) => [region, counter]));
}
