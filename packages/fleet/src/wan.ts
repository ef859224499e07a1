export {
  measuredRoundTripTimes,
  roundTripMs,
  type RoundTripTimes,
} from "./wan/round-trip-times.ts";
export { roundTripTimesOf } from "./wan/table.ts";
