/** The parts of a server that need no socket, exported as `@meridian/server/harness`. */
export { platformOf } from "../src/listeners/door-owner.ts";
export { unlistClosedDoors } from "../src/listeners/member-list.ts";
