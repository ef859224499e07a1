/** However a lock or `meridian` ends, the guarded command and its children end too. */
import { execFileSync } from "node:child_process";

import { expect, onTestFinished, test } from "vitest";

import { until } from "../support/condition.ts";
import { RunningCommand } from "../support/running-command.ts";
import { type Job, Scene } from "./scene.ts";

const scene = new Scene("guarded-endings");
const brief = ["--session-timeout", "5s"];

function guard({ lock }: Job, script: string, flags: readonly string[] = [], verb = "lock") {
  const args = [verb, lock, ...flags, "--", "sh", "-c", script];
  const running = new RunningCommand(args, scene.cluster.environment);
  onTestFinished(() => running.signal("SIGKILL"));
  return running;
}

test("the command's exit code is passed on, and a missing command is named", async () => {
  const job = scene.job();
  const [code, signal] = [guard(job, "exit 42"), guard(job, "kill -KILL $$")];
  expect([await code.ended, await signal.ended, code.stderr]).toEqual([42, 137, ""]);
  expect(await scene.cluster.run(["lock", job.lock, "--", "/no/such"])).toMatchObject({
    code: 1,
    stderr: "meridian: cannot run /no/such: no such command [COMMAND]\n",
  });
});

test.each(["lock", "elect"])("%s ends every child when its session ends", async (verb) => {
  const [grouped, daemon, bare] = [scene.job("TERM"), scene.job(), scene.job()];
  const script = `trap 'exit 0' TERM; timeout 300 ${grouped.command} &
    (setsid ${daemon.command} &); (env -i PATH="$PATH" ${bare.command} &); wait`;
  const holder = guard(grouped, script, [], verb);
  await Promise.all([grouped.started(), daemon.started(), bare.started()]);
  await grouped.endSession();
  // A command that was cut short has not succeeded, whatever it says.
  expect(await holder.ended).toBe(1);
  expect([grouped.isAlive, daemon.isAlive, bare.isAlive]).toEqual([false, false, false]);
});

test("a script that has lost its lock does not go on to its next step", async () => {
  const job = scene.job();
  const script = `for _ in $(seq 300); do sleep 300 & done; ${job.command}; echo next`;
  const holder = guard(job, script);
  await job.started();
  await job.endSession();
  expect([await holder.ended, holder.stdout]).toEqual([143, ""]);
});

test("what a command leaves behind ends before the lock is released", async () => {
  const job = scene.job("TERM");
  const holder = guard(job, `setsid ${job.command} &`);
  await job.started();
  expect(await job.meetsNextHolder()).toBe(false);
  expect([await holder.ended, holder.stderr]).toEqual([0, expect.stringContaining("left behind")]);
});

test.each([
  ["whose main thread has exited", "Thread(target=work).start(); CDLL(None).pthread_exit(None)"],
  ["that keeps forking anew", "work(lambda: os.fork() and os._exit(0))"],
])("a child %s ends too", async (_, start) => {
  const program = `import os, time; from ctypes import CDLL; from threading import Thread
def work(hop=lambda: 0):
  print("begun", flush=True); end = time.time() + 15
  while time.time() < end: time.sleep(0.002); hop()
  print("survived", flush=True); os._exit(0)
${start}`;
  // `ended` waits for the output, which the child shares.
  const holder = guard(scene.job(), `python3 -c '${program}' & sleep 2`);
  expect([await holder.ended, holder.stdout]).toEqual([0, "begun\n"]);
});

test("a child that finishes just after the command is not cut short", async () => {
  const holder = guard(scene.job(), "(sleep 0.1; echo flushed) &");
  expect([await holder.ended, holder.stdout, holder.stderr]).toEqual([0, "flushed\n", ""]);
});

test.each(["SIGKILL", "SIGQUIT"] as const)("%s for meridian ends the command", async (signal) => {
  const job = scene.job("TERM");
  const holder = guard(job, `ulimit -c 0; ${job.command}; true`, brief);
  await job.started();
  holder.signal(signal);
  expect(await job.meetsNextHolder()).toBe(false);
});

test("the command of a stopped meridian ends before its lock does", async () => {
  const job = scene.job("TERM");
  const holder = guard(job, `exec ${job.command}`, brief);
  await job.started();
  holder.signal("SIGSTOP");
  expect(await job.meetsNextHolder()).toBe(false);
  holder.signal("SIGCONT");
  expect(await holder.ended).toBe(137);
});

test("without an answer of the servers, the command gets time to finish", async () => {
  const job = scene.job();
  const holder = guard(job, `trap 'echo finished; exit 0' TERM; ${job.command} & wait`, brief);
  await job.started();
  const [node] = scene.cluster.nodes;
  node?.signal("SIGSTOP");
  try {
    expect([await holder.ended, holder.stdout]).toEqual([1, "finished\n"]);
  } finally {
    node?.signal("SIGCONT");
  }
  await scene.cluster.untilWritable();
});

test("the command does not run on without its watchdog", async () => {
  const job = scene.job();
  const holder = guard(job, `echo $PPID; ${job.command}; true`);
  const [parent = ""] = await holder.untilLines(1);
  await job.started();
  const watchdog = await until("the watchdog runs", 20_000, () => {
    return Number(execFileSync("pgrep", ["-P", parent, "lock-watchdog"], { encoding: "utf8" }));
  });
  process.kill(watchdog, "SIGKILL");
  expect([await holder.ended, job.isAlive]).toEqual([143, false]);
});
