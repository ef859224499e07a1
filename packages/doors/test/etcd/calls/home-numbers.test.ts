import { termOfNewEra } from "@meridian/wire";
import { expect, test } from "vitest";
import { HomeNumbers } from "../../../src/etcd/forwarding/home-numbers.ts";

test("a former home's late answer does not raise the term of the present one", () => {
  const homes = new HomeNumbers();
  homes.hear("us", { term: 2, revision: 500 });
  homes.hear("eu", { term: 9, revision: 40 });
  expect(homes.of("us")).toEqual({ term: 2, revision: 500 });
});

test("neither a lagging member nor a mirror lowers the numbers of an era", () => {
  const [homes, term] = [new HomeNumbers(), termOfNewEra(1, 0)];
  homes.hear("eu", { term: term + 1, revision: 50 });
  homes.hear("eu", { term, revision: 40 });
  homes.hear("eu", { term: 0, revision: 60 });
  expect(homes.of("eu")).toEqual({ term: term + 1, revision: 60 });
});

test("the numbers of a lost history are forgotten, even if they were higher", () => {
  const homes = new HomeNumbers();
  const restored = { term: termOfNewEra(1, 1e12), revision: 40 };
  homes.hear("eu", { term: termOfNewEra(1, 2e12), revision: 50 });
  homes.hear("eu", restored);
  expect(homes.of("eu")).toEqual(restored);
});
