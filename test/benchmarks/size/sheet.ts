/** The figures of one system, from Linux's accounts of its processes. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";

import { until } from "../../system/support/condition.ts";
import type { Cluster, Member } from "./clusters.ts";

export const mebibyte: number = 2 ** 20;

export function diskMiBOf({ data }: Member): number {
  return Number.parseInt(spawnSync("du", ["-sm", data], { encoding: "utf8" }).stdout);
}

export function usageOf({ pid }: Member) {
  const read = (file: string): string => readFileSync(`/proc/${pid}/${file}`, "utf8");
  const text = read("status") + read("io");
  const field = (name: string) => Number(new RegExp(`^${name}:\\s*(\\d+)`, "m").exec(text)?.[1]);
  const [user, system] = read("stat").split(") ")[1]?.split(" ").slice(11, 13) ?? [];
  return {
    anonymousMiB: field("RssAnon") / 1_024,
    seconds: (Number(user) + Number(system)) / 100,
    writtenBytes: field("write_bytes"),
  };
}

export class Sheet {
  readonly rows: Map<string, string> = new Map();
  /** Wrong answers and failed calls. */
  readonly faults: string[] = [];
  /** The keys and values that clients have written. */
  writtenBytes = 0;
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  note(what: string, ...figures: readonly number[]): void {
    const texts = figures.map((it) =>
      it.toLocaleString("en-US", { maximumFractionDigits: it >= 100 ? 0 : 1 }),
    );
    this.rows.set(what, texts.join(" / "));
    console.error(`  ${what}: ${this.rows.get(what)}`);
  }

  expect(what: string, found: unknown, wanted: number): void {
    if (Number(found) !== wanted) this.faults.push(`${Number(found)} ${what}, not ${wanted}`);
  }

  /** Notes the time, processor time, memory and disk writes that some work takes. */
  async phase(what: string, work: () => Promise<unknown>): Promise<void> {
    const members = [...this.#cluster.members, ...(this.#cluster.others ?? [])];
    const total = (name: "seconds" | "writtenBytes") =>
      members.reduce((sum, member) => sum + usageOf(member)[name], 0);
    const before = { seconds: total("seconds"), disk: total("writtenBytes") };
    const [sinceMs, { writtenBytes }] = [performance.now(), this];
    let mostMiB = 0;
    const look = () =>
      (mostMiB = Math.max(mostMiB, ...members.map((it) => usageOf(it).anonymousMiB)));
    const timer = setInterval(look, 250);
    await work().finally(() => clearInterval(timer));
    const seconds = (performance.now() - sinceMs) / 1_000;
    this.note(`${what}: s / CPU s / MiB`, seconds, total("seconds") - before.seconds, look());
    if (this.writtenBytes === writtenBytes) return;
    const diskBytes = (total("writtenBytes") - before.disk) / this.#cluster.members.length;
    this.note(`${what}: disk bytes for each byte`, diskBytes / (this.writtenBytes - writtenBytes));
  }

  /** Restarts a follower, replaces it, and kills all. `check` runs whenever it `serves` again. */
  async comebacks(
    at: number,
    serves: () => Promise<unknown>,
    check: (what: string) => Promise<void>,
  ): Promise<void> {
    const { members } = this.#cluster;
    const member = members[at] as Member;
    this.note("MiB on a member's disk", diskMiBOf(member));
    const time = async (what: string): Promise<void> => {
      const sinceMs = performance.now();
      await until(`${what}: it serves`, 300_000, serves);
      const { seconds, anonymousMiB } = usageOf(member);
      const tookMs = performance.now() - sinceMs;
      this.note(`${what}: s / CPU s / MiB`, tookMs / 1_000, seconds, anonymousMiB);
      await check(what);
    };
    await member.restart();
    await time("a member restarts");
    await this.#cluster.wipe(at);
    member.start();
    await time("an empty member serves");
    await Promise.all(members.map((it) => it.kill()));
    for (const each of members) each.start();
    await time("all three start after a kill");
  }
}
