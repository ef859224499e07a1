/** Types `meridian lock` into an interactive shell on a pseudo-terminal. */
import { spawnSync } from "node:child_process";

import { beforeEach, expect, onTestFinished, test } from "vitest";

import { LineProgram } from "../stores/line-program.ts";
import { until } from "../support/condition.ts";
import { program } from "../support/program.ts";
import { type Job, Scene } from "./scene.ts";

const scene = new Scene("guarded-terminal");
/** A prompt that shows the last exit code. */
const prompt = (code: number): string => `[code ${code}]`;

beforeEach((context) => {
  context.skip(spawnSync("script", ["--version"]).status !== 0, "needs `script` of util-linux");
});

function typed({ lock }: Job, script: string, timeout = "12s"): LineProgram {
  const variables = Object.entries(scene.cluster.environment).map((pair) => pair.join("="));
  const bash = `exec env ${variables.join(" ")} HISTFILE= 'PS1=[code $?]' bash --norc -i`;
  const terminal = new LineProgram("script", ["-qefc", bash, "/dev/null"]);
  onTestFinished(() => terminal[Symbol.dispose]());
  const meridian = `${process.execPath} ${program}`;
  terminal.tell(`${meridian} lock ${lock} --session-timeout ${timeout} -- sh -c '${script}'`);
  return terminal;
}

test("the command reads its input, and can prompt at the terminal", async () => {
  const script = 'echo ask$((1+1)); read a; read b </dev/tty; echo "got $a $b"; exit 7';
  const terminal = typed(scene.job(), script);
  await terminal.printed("ask2");
  terminal.tell("one\ntwo");
  await terminal.printed(prompt(7));
  expect(terminal.output).toContain("got one two");
});

test("Ctrl-C reaches the command once, and children in other groups end too", async () => {
  const job = scene.job();
  const counting = 'n=0; trap "n=\\$((n+1))" INT';
  const script = `${counting}; timeout 300 ${job.command} & wait; sleep 1; exit $n`;
  const terminal = typed(job, script);
  await job.started();
  terminal.press("\u0003");
  expect(await job.meetsNextHolder()).toBe(false);
  await terminal.printed(prompt(1));
});

test("a lost lock ends the command's children, and spares the shell", async () => {
  const job = scene.job();
  const terminal = typed(job, `env -i PATH="$PATH" ${job.command}; true`);
  await job.started();
  await job.endSession();
  await terminal.printed(prompt(143));
  expect(job.isAlive).toBe(false);
});

test("a lost lock ends the command while Ctrl-S holds the output", async () => {
  const job = scene.job();
  const terminal = typed(job, `exec ${job.command}`, "2m");
  await job.started();
  terminal.press("\u0013");
  await job.endSession();
  await until("the job has ended", 30_000, () => !job.isAlive || undefined);
  terminal.press("\u0011");
  await terminal.printed(prompt(143));
  expect(terminal.output).not.toContain("not confirmed");
});

test("after a short Ctrl-Z, the command goes on", async () => {
  const terminal = typed(scene.job(), "echo ask$((1+1)); read code; exit $code", "30s");
  await terminal.printed("ask2");
  terminal.press("\u001a");
  await terminal.printed(prompt(148));
  terminal.tell("fg\n9");
  await terminal.printed(prompt(9));
  expect(terminal.output).not.toContain("terminat");
});

test("after a long Ctrl-Z, the command has ended before the next holder begins", async () => {
  const job = scene.job("TERM");
  const terminal = typed(job, `exec ${job.command}`, "5s");
  await job.started();
  terminal.press("\u001a");
  expect(await job.meetsNextHolder()).toBe(false);
  terminal.tell("fg");
  await terminal.printed(prompt(137));
});

test("a hang-up ends the command, and frees the lock at once", async () => {
  const job = scene.job();
  const terminal = typed(job, `${job.command}; true`, "10m");
  await job.started();
  terminal[Symbol.dispose]();
  await until("the job has ended", 20_000, () => !job.isAlive || undefined);
  expect(await job.meetsNextHolder()).toBe(false);
});
