import * as fc from "fast-check";
import { expect, test } from "vitest";
import { canonicalJson, excerptOf, withExcerpt } from "../src/index.ts";

const text = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString();
const bytes = (value: unknown) => Buffer.from(JSON.stringify(value));
const name = fc.string({ unit: fc.constantFrom(...'ab"\\,:{}[] é'.split("")), maxLength: 3 });
const { value } = fc.letrec((tie) => ({
  value: fc.oneof({ maxDepth: 2 }, name, fc.nat(), fc.array(tie("value")), tie("map")),
  map: fc.dictionary(name, tie("value"), { noNullPrototype: true }),
}));
const map = fc.dictionary(name, value, { noNullPrototype: true });
const options = { seed: 1, numRuns: 500 };

test("a field is read, replaced and removed as in the parsed map", () => {
  const property = fc.property(map, name, value, (whole, field, next) => {
    const data = Buffer.from(canonicalJson(whole));
    const { [field]: old, ...others } = whole;
    expect(JSON.parse(text(excerptOf(data, field))!)).toEqual({ [field]: old });
    const changed = withExcerpt(data, field, bytes({ [field]: next }));
    expect(JSON.parse(text(changed)!)).toEqual({ ...whole, [field]: next });
    expect(text(withExcerpt(data, field, bytes({})))).toBe(canonicalJson(others));
  });
  void fc.assert(property, options);
});

test("a string is found, added and removed as in the parsed set", () => {
  const set = fc.uniqueArray(value, { selector: (it) => canonicalJson(it) });
  const property = fc.property(set, name, (whole, element) => {
    const [data, has] = [bytes(whole), whole.includes(element)];
    expect(excerptOf(data, element)).toEqual(bytes(has ? [element] : []));
    const added = withExcerpt(data, element, bytes([element]));
    expect(added).toEqual(bytes(has ? whole : [...whole, element]));
    expect(withExcerpt(data, element, bytes([]))).toEqual(
      bytes(whole.filter((it) => it !== element)),
    );
  });
  void fc.assert(property, options);
});

test("new fields keep the order of their names", () => {
  let data: Uint8Array = bytes({});
  for (const field of ["b", "a b", "ab", "a", "c"])
    data = withExcerpt(data, field, bytes({ [field]: 1 }))!;
  expect(text(data)).toBe('{"a":1,"a b":1,"ab":1,"b":1,"c":1}');
});

test.for([
  ["no JSON", "a"],
  ["nothing", ""],
  ["spaces", '{ "a": 1 }'],
  ["an optional escape", '{"\\u0061":1}'],
  ["a name twice", '{"a":1,"a":2}'],
  ["an open string", '{"a":"}'],
  ["two values", "{}{}"],
  ["unlike brackets", '{"a":1]'],
])("text with %s has no excerpts", ([, data = ""]) => {
  expect(excerptOf(Buffer.from(data), "a")).toBeUndefined();
  expect(withExcerpt(Buffer.from(data), "a", bytes({}))).toBeUndefined();
});

test("the excerpt of a set does not go into a map", () => {
  expect(withExcerpt(bytes({ a: 1 }), "a", bytes(["a"]))).toBeUndefined();
});
