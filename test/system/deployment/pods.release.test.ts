/** Runs the Kubernetes page on IPv4 and on IPv6. */
import { testPods } from "./pods.ts";

testPods(["IPv4", "IPv6"]);
