/** Runs the Kubernetes page on IPv4. */
import { testPods } from "./pods.ts";

testPods(["IPv4"]);
