import grpc, { type Client } from "@grpc/grpc-js";

/** The connection timeout of callers that need one certain peer. It is the default of gRPC. */
export const PATIENT_CONNECT_MS = 20_000;

/** The result of a connection attempt. `closed` means that this process abandoned it. */
export type ConnectOutcome = "connected" | "unreachable" | "timeout" | "closed";

/**
 * Connects `client`, and reports the result of its first attempt exactly once, asynchronously.
 * grpc-js's `waitForReady` would hide failures and keep retrying.
 */
export function whenConnected(
  client: Client,
  withinMs: number,
  done: (outcome: ConnectOutcome) => void,
): void {
  const channel = client.getChannel();
  const deadline = Date.now() + withinMs;
  const look = (timeout?: Error): void => {
    const state = channel.getConnectivityState(false);
    // If asked to connect, a closed channel would keep trying forever and keep the process alive.
    if (state !== grpc.connectivityState.SHUTDOWN) channel.getConnectivityState(true);
    switch (state) {
      case grpc.connectivityState.READY:
        return done("connected");
      case grpc.connectivityState.TRANSIENT_FAILURE:
        return done("unreachable");
      case grpc.connectivityState.SHUTDOWN:
        return done("closed");
      case grpc.connectivityState.IDLE:
      case grpc.connectivityState.CONNECTING:
        if (timeout !== undefined) return done("timeout");
        return channel.watchConnectivityState(state, deadline, look);
    }
  };
  setImmediate(look);
}
