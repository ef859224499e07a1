/**
 * Text as users type or save it is either read exactly or rejected with its location, never
 * altered.
 */
import type { Written } from "@meridian/client";
import {
  decodeBase64,
  decodeText,
  EncodingError,
  escapeJson,
  line,
  parseJson,
  visible,
} from "@meridian/input";
import { parseNodeConfig } from "@meridian/server/config";
import { expect, test } from "vitest";

import { dataText } from "../src/data/format.ts";
import { operationsOf } from "../src/data/multi.ts";
import { versionText } from "../src/data/write.ts";
import { table } from "../src/output/table.ts";
import { changedArgument } from "../src/text/arguments.ts";

const text = "data: Müller\nnode: 三\n";

function utf16(from: string, order: "le" | "be", isMarked: boolean): Buffer {
  const bytes = Buffer.from(isMarked ? `\u{feff}${from}` : from, "utf16le");
  return order === "le" ? bytes : bytes.swap16();
}

test("UTF-8 and UTF-16 are read, whichever mark stands in front", () => {
  expect(decodeText(Buffer.from(text))).toBe(text);
  expect(decodeText(Buffer.from(`\u{feff}${text}`))).toBe(text);
  for (const order of ["le", "be"] as const) {
    expect(decodeText(utf16(text, order, true))).toBe(text);
  }
  expect(decodeText(Buffer.of())).toBe("");
  expect(decodeText(Buffer.from("one \u{feff} within"))).toBe("one \u{feff} within");
});

test.each([
  ["windows-1252", Buffer.from("node: a\ndata: M\u{fc}ller\n", "latin1"), /0xFC at line 2/, 2, 8],
  ["the end of a letter missing", Buffer.from("a\n\nü").subarray(0, -1), /0xC3 at line 3/, 3, 1],
  ["UTF-8 of half a letter", Buffer.of(0x61, 0xed, 0xa0, 0x80), /0xED at line 1/, 1, 2],
  ["the last byte of three missing", Buffer.of(0x61, 0xef, 0xbf), /0xEF at line 1/, 1, 2],
  ["UTF-16LE without a mark", utf16("node: a\n", "le", false), /without a byte order mark/, 1, 2],
  ["UTF-16BE without a mark", utf16("node: a\n", "be", false), /without a byte order mark/, 1, 1],
  ["UTF-32", Buffer.of(0xff, 0xfe, 0, 0, 0x61, 0, 0, 0), /UTF-32/, 1, 1],
  ["UTF-16 with half a byte pair", Buffer.of(0xff, 0xfe, 0x61), /UTF-16/, 1, 1],
])("%s is refused at its place", (_, bytes, message, row, column) => {
  const refused = ((): unknown => {
    try {
      return decodeText(bytes);
    } catch (error) {
      return error;
    }
  })();
  expect(refused).toBeInstanceOf(EncodingError);
  expect(refused).toMatchObject({ message: expect.stringMatching(message), line: row, column });
});

test("an argument that Node has changed is found, a replacement character as typed is kept", () => {
  const given = (...args: readonly Buffer[]): Buffer =>
    Buffer.concat(args.flatMap((arg) => [arg, Buffer.of(0)]));
  const latin = Buffer.from("J\u{f6}rg", "latin1");
  const path = Buffer.from("/a");
  expect(changedArgument(["/a", latin.toString()], () => given(path, path, latin))).toBe(2);
  const typed = Buffer.from("\u{fffd}");
  expect(changedArgument(["/a", "\u{fffd}"], () => given(path, typed))).toBe(undefined);
  expect(changedArgument(["\u{fffd}"], () => undefined)).toBe(1);
  expect(changedArgument(["/a", "Jörg"], () => undefined)).toBe(undefined);
});

test("base64 is taken in the forms that programs write, and nothing else is guessed at", () => {
  for (const good of ["", "AAE=", "AAE", "AA\nE=", "-_8=", "+/8="]) {
    expect(decodeBase64(good)).toEqual(Buffer.from(good, "base64"));
  }
  const bad = ["not base64 at all!", "AAE==", "A", "AAF=", "=", "AA=E", "+_8=", "QUJD====", "ü"];
  expect(bad.filter((text) => decodeBase64(text) !== undefined)).toEqual([]);
});

test("a key that stands twice is refused, the same key in two objects is not", () => {
  expect(parseJson('[{"a":1,"b":{"a":"\\"a\\":"}},{"a":[{"a":1},{"a":2}]}]')).toHaveLength(2);
  expect(() => parseJson('{"a":{"b":1,"c":[],"b":2}}')).toThrow(/duplicate key "b"/);
  expect(() => parseJson(String.raw`{"data":1,"d\u0061ta" : 2}`)).toThrow(/duplicate key "data"/);
  expect(() => parseJson(String.raw`{"a":"\ud800"}`)).toThrow(/unpaired surrogate/);
  expect(parseJson(String.raw`{"a":"\ud83d\ude00"}`)).toEqual({ a: "😀" });
});

test("a text that is no JSON is refused with the place of its first fault", () => {
  const cases = {
    "[1, 2,]": 'unexpected "]" after a comma at column 7',
    '{\n  "a": “b”\n}': 'unexpected "“" at line 2, column 8',
    '{ "a": 1 "b": 2 }': 'unexpected "\\"" at column 10',
    '{ "a": [1, 2': "unexpected end of input",
    " ": "the input is empty",
  };
  for (const [wrong, message] of Object.entries(cases)) {
    expect(() => parseJson(wrong)).toThrow(message);
  }
});

test("operations are refused where a guess would store something else", () => {
  const create = (rest: string): string => `{"kind":"create","path":"/a",${rest}}`;
  expect(() => operationsOf(create('"data":"no base64!","encoding":"base64"'))).toThrow(/base64/);
  expect(() => operationsOf(create('"data":"first","data":"second"'))).toThrow(/duplicate key/);
  expect(() => operationsOf(`[${create('"data":"1","data":"2"')}]`)).toThrow(/duplicate key/);
});

test("bytes and text are told apart where both look alike", () => {
  expect(dataText(Buffer.of(0xff))).toBe("base64:/w==");
  expect(dataText(Buffer.from("/w=="))).toBe('"/w=="');
  expect(dataText(Buffer.from("base64:/w=="))).toBe('"base64:/w=="');
  expect(dataText(Buffer.from("\u{1b}[31m\u{9b}\n"))).toBe(String.raw`"\u001b[31m\u009b\n"`);
});

test("text of others can neither act on a terminal nor forge a row", () => {
  const forged = "us-west  0\n99999  \u{1b}[31mFORGED";
  expect(table(["REGION"], [[forged]]).split("\n")).toHaveLength(3);
  expect(visible(forged)).toBe(String.raw`us-west  0\n99999  \x1b[31mFORGED`);
  expect(visible("\u{9b}2J \u{202e}txt.exe")).toBe(String.raw`\x9b2J \u202etxt.exe`);
  expect(line`${"a\nb"} ${1}\n`).toBe("a\\nb 1\n");
  const json = JSON.stringify({ region: "\u{9b}\u{202e}é" });
  expect(escapeJson(json)).toBe(String.raw`{"region":"\u009b\u202eé"}`);
  expect(JSON.parse(escapeJson(json))).toEqual(JSON.parse(json));
});

test("a configuration with carriage returns is the same configuration", () => {
  const edge = "node: e\nregion: r\nrole: edge\nlisten: 127.0.0.1:1\nregions: { r: [] }\n";
  const config = parseNodeConfig("/e.yaml", edge);
  expect(parseNodeConfig("/e.yaml", edge.replaceAll("\n", "\r\n"))).toEqual(config);
});

test("a new version is a number for scripts, and says what it is on a terminal", () => {
  const written = { path: "/hello", stat: { version: 0 } } as Written;
  expect(versionText(written, false)).toBe("0\n");
  expect(versionText(written, true)).toBe("/hello version 0\n");
});

test("a table aligns its columns by their width on a terminal", () => {
  const rows = [
    ["東京", 1],
    ["e\u0301", 2],
  ];
  expect(table(["NAME", "N"], rows)).toBe("NAME  N\n東京  1\ne\u0301     2\n");
});

test("the longest word of a multi is read, and a longer text is refused", () => {
  const line = (mebibytes: number) => `set /a "${"x".repeat(mebibytes * 2 ** 20 - 10)}"`;
  expect(operationsOf(line(6))).toHaveLength(1);
  expect(() => operationsOf(line(7))).toThrow("the operations exceed 6 MiB");
});
