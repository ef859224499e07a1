import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { at, type } from "./page-reader.ts";

/** One series of an instant query. */
export interface Series {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** A real Prometheus, as a background job of the pages' shell. */
export class Prometheus {
  readonly #address: string;

  /** Talks to the Prometheus that listens at `address`. */
  constructor(address: string) {
    this.#address = address;
  }

  /** Starts it on a folder that `fleet render` wrote, and lets it look every second. */
  static async start(folder: string, address: string): Promise<Prometheus> {
    const file = at(join(folder, "prometheus.yaml"));
    writeFileSync(file, readFileSync(file, "utf8").replaceAll("_interval: 15s", "_interval: 1s"));
    const flags = `--config.file ${file} --storage.tsdb.path tsdb --web.listen-address ${address}`;
    await type({ command: `prometheus ${flags} > prometheus.log 2>&1 &`, output: [] });
    return new Prometheus(address);
  }

  /** @throws {Error} if Prometheus refuses the query. */
  async query(query: string): Promise<readonly Series[]> {
    type Data = { result: { metric: Series["labels"]; value: [number, string] }[] };
    const { result } = await this.#get<Data>(`query?${new URLSearchParams({ query }).toString()}`);
    return result.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) }));
  }

  /** The alerts that are pending or firing. */
  async alerts(): Promise<readonly Alert[]> {
    return (await this.#get<{ alerts: Alert[] }>("alerts")).alerts;
  }

  async #get<Data>(path: string): Promise<Data> {
    const response = await fetch(`http://${this.#address}/api/v1/${path}`);
    if (!response.ok) throw new Error(`${decodeURIComponent(path)}: ${await response.text()}`);
    return ((await response.json()) as { data: Data }).data;
  }
}

/** An alert, as Prometheus' API has it. */
export interface Alert {
  readonly state: "pending" | "firing";
  readonly labels: Series["labels"];
  readonly annotations: { readonly summary: string; readonly runbook_url: string };
}
