/**
 * Connects the targets, which Nx starts as processes, to the gate's one scheduler. Each has a
 * connection, with one JSON message a line: it asks for turns, and then reports its result.
 */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { createInterface } from "node:readline";
import { Scheduler } from "../schedule.mjs";

/** Listens at the path `socket`, and passes each target's result to `onResult`. */
export async function serveTurns(socket, onResult) {
  const scheduler = new Scheduler();
  const serve = async (connection) => {
    const next = linesOf(connection);
    for (let line = await next(); line !== undefined; line = await next()) {
      const { turn, result } = JSON.parse(decodeURIComponent(line));
      if (turn === undefined) {
        onResult(result);
        connection.write("taken\n");
        continue;
      }
      // The turn lasts until the next line, or until the target dies.
      await scheduler.inTurn(turn, () => {
        connection.write("start\n");
        return next();
      });
    }
  };
  const server = createServer((connection) => void serve(connection));
  await once(server.listen(socket), "listening");
  server.unref();
}

/** Connects a target to the gate. If the gate dies, this process stops too. */
export async function joinGate(socket) {
  const connection = connect(socket);
  await once(connection, "connect");
  connection.once("close", () => process.kill(process.pid, "SIGTERM"));
  const next = linesOf(connection);
  const ask = async (message) => {
    // A test's name may have a line separator of Unicode, at which `readline` would split.
    connection.write(`${encodeURIComponent(JSON.stringify(message))}\n`);
    if ((await next()) === undefined) throw new Error("the gate has ended");
  };
  return {
    /** As `Scheduler.inTurn`. */
    async inTurn(turn, work) {
      await ask({ turn });
      const result = await work();
      connection.write("done\n");
      return result;
    },
    report: (result) => ask({ result }),
  };
}

/** Returns a function that reads the next line, or undefined once the peer is gone. */
function linesOf(connection) {
  // An error means that the peer was killed, and ends the lines as a close does.
  connection.on("error", () => connection.destroy());
  const lines = createInterface({ input: connection })[Symbol.asyncIterator]();
  return () =>
    lines.next().then(
      ({ value }) => value,
      () => undefined,
    );
}
