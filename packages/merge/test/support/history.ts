import * as fc from "fast-check";
import {
  type ConflictPolicy,
  type ConflictRule,
  deleteValue,
  type Dot,
  hybridStart,
  type HybridTime,
  isDeleted,
  mergeValues,
  observe,
  type ReplicatedValue,
  shownValue,
  tick,
  utf8Bytes,
  utf8Text,
  writeValue,
} from "../../src/index.ts";

/** One step in a history: a region writes, deletes, or merges another region's state. */
type Step =
  | { readonly kind: "write"; readonly at: number; readonly value: number; readonly ms: number }
  | { readonly kind: "delete"; readonly at: number; readonly ms: number }
  | { readonly kind: "hear"; readonly at: number; readonly from: number };

/**
 * The steps applied to one node by three to seven regions. Regions that no step names are offline.
 */
export interface History {
  readonly regions: number;
  readonly steps: readonly Step[];
  /** The order in which the regions merge each other's state at the end. */
  readonly order: readonly number[];
}

const region = fc.nat({ max: 6 });
const ms = fc.nat({ max: 30 });
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant("write" as const),
      at: region,
      value: fc.integer({ min: -3, max: 9 }),
      ms,
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("delete" as const), at: region, ms }) },
  {
    weight: 4,
    arbitrary: fc.record({ kind: fc.constant("hear" as const), at: region, from: region }),
  },
);

export const history: fc.Arbitrary<History> = fc.record({
  regions: fc.integer({ min: 3, max: 7 }),
  steps: fc.array(step, { maxLength: 40 }),
  order: fc.shuffledSubarray([0, 1, 2, 3, 4, 5, 6], { minLength: 7 }),
});

/** One region's copy of a node. */
export class Region {
  readonly name: string;
  readonly rule: ConflictRule;
  state: ReplicatedValue | undefined;
  #clock: HybridTime = hybridStart;
  #count = 0;

  constructor(name: string, rule: ConflictRule) {
    this.name = name;
    this.rule = rule;
  }

  get isThere(): boolean {
    return this.state !== undefined && !isDeleted(this.rule, this.state);
  }

  get text(): string {
    return this.state === undefined ? "" : utf8Text(shownValue(this.rule, this.state));
  }

  write(text: string, atMs: number): void {
    this.state = writeValue(this.rule, this.state, this.#dot(atMs), utf8Bytes(text));
  }

  delete(atMs: number): void {
    if (this.isThere) this.state = deleteValue(this.state, this.#dot(atMs));
  }

  hear(other: ReplicatedValue | undefined, atMs = 0): void {
    if (other === undefined) return;
    this.#clock = observe(this.#clock, other.latest, atMs);
    this.state = this.state === undefined ? other : mergeValues(this.state, other);
  }

  #dot(atMs: number): Dot {
    this.#clock = tick(this.#clock, atMs);
    this.#count += 1;
    return { ...this.#clock, region: this.name, count: this.#count };
  }
}

/** Builds the value that a step writes, based on the region's current value. */
export function textFor(conflict: ConflictPolicy, region: Region, value: number): string {
  if (conflict === "counter") return String(Number(region.isThere ? region.text : 0) + value);
  if (conflict === "set") {
    const elements = new Set(region.isThere ? (JSON.parse(region.text) as number[]) : []);
    if (!elements.delete(value)) elements.add(value);
    return JSON.stringify([...elements]);
  }
  if (conflict === "map") {
    const fields = region.isThere ? (JSON.parse(region.text) as Record<string, unknown>) : {};
    return JSON.stringify({ ...fields, [`f${value % 3}`]: value });
  }
  return `${region.name} ${value}`;
}

/** Plays a history, without the final merge between regions. */
export function play(rule: ConflictRule, { regions, steps }: History): Region[] {
  const all = Array.from({ length: regions }, (_, place) => new Region(`r${place}`, rule));
  const at = (place: number): Region => all[place % regions] as Region;
  for (const each of steps) {
    const here = at(each.at);
    if (each.kind === "write") here.write(textFor(rule.conflict, here, each.value), each.ms);
    else if (each.kind === "delete") here.delete(each.ms);
    else here.hear(at(each.from).state, 30);
  }
  return all;
}
