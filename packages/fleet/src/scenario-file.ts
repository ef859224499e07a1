export { parseScenario } from "./gameday/scenario.ts";
