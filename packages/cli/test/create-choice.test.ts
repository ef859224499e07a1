import { expect, test } from "vitest";
import { checkChoice, type CreateChoice } from "../src/backup/create-choice.ts";

test.each([
  [{ keep: 1_000 }, "--keep requires --follow"],
  [{ renew: 1_000 }, "--renew requires --follow"],
  [{ follow: true, onlyRegion: "eu" }, "--only-region requires {region} in --to"],
  [{ to: "b/{region}", path: "/a" }, "--path requires a single destination"],
  [{ to: "b/{Region}" }, "{Region} in --to is not a placeholder"],
])("`backup create` refuses %j", (flags, message) => {
  const choice = { to: "b", path: "/", output: "text", ...flags } as CreateChoice;
  expect(() => checkChoice(choice)).toThrow(message);
});
