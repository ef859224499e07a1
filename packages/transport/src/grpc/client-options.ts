import type { ChannelOptions } from "@grpc/grpc-js";

/** Keepalive timing, to detect a peer that has disappeared without closing its connection. */
export interface Keepalive {
  /** Idle time after which a ping is sent. */
  readonly keepaliveMs: number;
  /** Time allowed for the peer to respond to the ping. */
  readonly keepaliveTimeoutMs: number;
}

/**
 * Flow-control window of a stream and of a connection. HTTP/2 replenishes half of the window at a
 * time, which allows 100 Mbit/s at a round-trip time of 150 ms.
 */
export const WINDOW_BYTES: number = 4 << 20;

/**
 * Flow-control window between regions, where receivers read without delay. It allows 360 Mbit/s.
 */
export const FAR_WINDOW_BYTES: number = 16 << 20;

/** How the nodes, the SDK and the command name their release in each call. */
export const userAgent = "meridian/0.7.0";

/**
 * The settings of a grpc-js client.
 *
 * Meridian does its own retries, because grpc-js would send a write twice. The retry buffer of
 * grpc-js would also report a message as written when it is only buffered, so its size is 0.
 * Connections are not shared, so that a stuck connection is closed along with its owner. The
 * keepalive of grpc-js would abort slow transfers; `SignsOfLife` replaces it.
 */
export function clientOptions(
  messageBytesMax: number,
  windowBytes: number = WINDOW_BYTES,
): ChannelOptions {
  return {
    "grpc.primary_user_agent": userAgent,
    "grpc.enable_retries": 0,
    "grpc.retry_buffer_size": 0,
    "grpc.per_rpc_retry_buffer_size": 0,
    "grpc.use_local_subchannel_pool": 1,
    "grpc.initial_reconnect_backoff_ms": 100,
    "grpc.max_reconnect_backoff_ms": 1000,
    "grpc.max_receive_message_length": messageBytesMax,
    "grpc.max_send_message_length": -1,
    "grpc.enable_http_proxy": 0,
    "grpc.service_config_disable_resolution": 1,
    "grpc.enable_channelz": 0,
    "grpc-node.flow_control_window": windowBytes,
  };
}
