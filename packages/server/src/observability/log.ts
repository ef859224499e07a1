import { openSync, writeSync } from "node:fs";

import { line as inLine } from "@meridian/input";
import type { Log as ServingLog } from "@meridian/serving";
import { pino } from "pino";

import type { LogLevel } from "../config/node-config.ts";
import { LogBuffer, type LogOutlet } from "./log-buffer.ts";

/** A node's structured logger. Each method takes fields, then a constant message. */
export interface Log extends ServingLog {
  debug(fields: object, message: string): void;
  /** The minimum severity to log, a `LogLevel`. An assignment takes effect at once. */
  level: string;
}

/**
 * Opens a log on stderr: JSON lines, or human-readable lines on a terminal. Every line includes
 * `fields`. If `file` is given, JSON lines are appended to it instead. Logging never waits for
 * a reader; see `LogBuffer`.
 */
export function openLog(
  level: LogLevel,
  fields: Readonly<Record<string, string>>,
  file?: string,
): Log {
  const options = { level, base: fields, timestamp: pino.stdTimeFunctions.isoTime };
  const format = file === undefined && process.stderr.isTTY ? formatText : (line: string) => line;
  const buffer = bufferOf(file, (dropped) => {
    const notice = { level: 40, time: new Date().toISOString(), ...fields, dropped };
    const msg = "dropped log lines, because their reader was stalled or their disk was full";
    return format(`${JSON.stringify({ ...notice, msg })}\n`);
  });
  return pino(options, { write: (line) => buffer.write(format(line)) });
}

/** Number of log lines that this process has dropped. */
export function droppedLogLines(): number {
  return buffers.reduce((sum, { dropped }) => sum + dropped, 0);
}

/** All buffers of this process. */
const buffers: LogBuffer[] = [];
/** The nodes of a process share the buffer of stderr, so that their lines stay whole. */
let stderrBuffer: LogBuffer | undefined;

function bufferOf(file: string | undefined, noticeOf: (dropped: number) => string): LogBuffer {
  if (file === undefined && stderrBuffer !== undefined) return stderrBuffer;
  if (buffers.length === 0) process.once("exit", () => buffers.forEach((each) => each.drain()));
  const buffer = new LogBuffer(outletOf(file), noticeOf);
  buffers.push(buffer);
  if (file === undefined) stderrBuffer = buffer;
  return buffer;
}

function outletOf(file: string | undefined): LogOutlet {
  const descriptor = file === undefined ? process.stderr.fd : openSync(file, "a");
  if (file === undefined) unblockStderr();
  return {
    write(bytes) {
      if (file === undefined) unblockStderr();
      try {
        return writeSync(descriptor, bytes);
      } catch {
        // The pipe is full or closed, or the disk is full. The buffer retries, or counts the loss.
        return 0;
      }
    },
    after: (delayMs, callback) => void setTimeout(callback, delayMs).unref(),
    pause: (ms) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
  };
}

/**
 * Makes a write to a full pipe, socket or terminal fail instead of wait. The mode belongs to all
 * processes that share the pipe, and any of them may reset it, so every write sets it again.
 */
function unblockStderr(): void {
  const { _handle: handle } = process.stderr as { _handle?: { setBlocking?(is: boolean): void } };
  handle?.setBlocking?.(false);
}

const levelNames: Readonly<Record<number, string>> = {
  10: "TRACE",
  20: "DEBUG",
  30: "INFO",
  40: "WARN",
  50: "ERROR",
  60: "FATAL",
};

/** Formats a JSON log line as `12:34:56.789 INFO us-west-1: message key=value`. */
function formatText(line: string): string {
  const { level, time, msg, node, ...rest } = JSON.parse(line) as Record<string, unknown>;
  const extra = Object.entries(rest)
    .map(([key, value]) => ` ${key}=${typeof value === "string" ? value : JSON.stringify(value)}`)
    .join("");
  const clock = String(time).slice(11, 23);
  const name = levelNames[Number(level)] ?? "";
  return inLine`${clock} ${name} ${String(node)}: ${String(msg)}${extra}\n`;
}
