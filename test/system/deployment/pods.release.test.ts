/** Runs the Kubernetes page on IPv6. */
import { testPods } from "./pods.ts";

testPods(["IPv6"]);
