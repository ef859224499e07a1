export { NodeClock } from "./node-clock.ts";
export { randomOf } from "./random.ts";
export { standIn } from "./stand-in.ts";
export { VirtualClock } from "./virtual-clock.ts";
export { zones } from "./zones.ts";
export { AdmissionController } from "../../src/admission/admission-controller.ts";
export { SessionWrites } from "../../src/sessions/session-writes.ts";
