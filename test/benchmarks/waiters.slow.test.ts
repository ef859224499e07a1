/** One way to wait for each kind of count. */
import { testLongQueues, testWriteBesideWaiters } from "./waiter-cases.ts";

testWriteBesideWaiters(["etcd's Lock service"]);
testLongQueues(["the SDK"]);
