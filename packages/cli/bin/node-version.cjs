"use strict";
/**
 * Ends a process that runs on an older Node, with one line. An entry point loads this file before
 * any other of its own, because an older Node may fail to parse those.
 */
const majorMin = 26;

if (Number.parseInt(process.versions.node, 10) < majorMin) {
  process.stderr.write(
    `Meridian needs Node ${majorMin} or later, and this is Node ${process.versions.node}.\n`,
  );
  process.exit(1);
}
