import { expect, test } from "vitest";
import { cgroupLimitBytes } from "../src/node/cgroup-limit.ts";

function limitOf(membership: string, files: Record<string, string>): number {
  return cgroupLimitBytes((path) =>
    path === "/proc/self/cgroup" ? membership : files[path.replace("/sys/fs/cgroup/", "")],
  );
}

test("the lowest limit of a cgroup and of those above it binds", () => {
  const unit = "0::/a.slice/m@1.service\n";
  const files = { "a.slice/m@1.service/memory.max": "max\n", "b.slice/memory.max": "1\n" };
  expect(limitOf(unit, files)).toBe(Infinity);
  expect(limitOf(unit, { ...files, "a.slice/memory.max": "400\n" })).toBe(400);
  expect(limitOf(unit, { "a.slice/memory.max": "400\n", "memory.high": "300\n" })).toBe(300);
  expect(limitOf("0::/\n", { "memory.max": "500\n" })).toBe(500);
});

test("version 1 has its limits below the memory controller", () => {
  const files = { "memory/ecs/task/memory.limit_in_bytes": "400\n" };
  expect(limitOf("5:cpu:/other\n4:memory:/ecs/task/one\n0::/\n", files)).toBe(400);
  expect(limitOf("5:cpu:/ecs/task\n", files)).toBe(Infinity);
});

test("a process outside its cgroup namespace takes no limit of that namespace", () => {
  expect(limitOf("0::/../other\n", { "memory.max": "1\n" })).toBe(Infinity);
  expect(cgroupLimitBytes(() => undefined)).toBe(Infinity);
});
