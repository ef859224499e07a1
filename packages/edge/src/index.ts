export { EdgeObserver } from "./edge-observer.ts";
