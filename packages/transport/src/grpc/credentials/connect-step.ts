import type grpc from "@grpc/grpc-js";

type Connect = grpc.experimental.SecureConnector["connect"];

/** Wraps the step in which credentials turn a new TCP socket into a client's connection. */
export function wrapConnect(
  credentials: grpc.ChannelCredentials,
  wrap: (connect: Connect) => Connect,
): void {
  const newConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...connecting) => {
    const secure = newConnector(...connecting);
    return {
      connect: wrap((socket) => secure.connect(socket)),
      waitForReady: () => secure.waitForReady(),
      getCallCredentials: () => secure.getCallCredentials(),
      destroy: () => secure.destroy(),
    };
  };
}
