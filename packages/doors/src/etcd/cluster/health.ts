import { EtcdError, StatusCode } from "../protocol/status.ts";
import type { StreamCall } from "../server/call.ts";

interface HealthRequest {
  readonly service: string;
}

/** A member that has data is serving, even without a leader. As in etcd, "" is the only service. */
const serving = { status: 1 };
const serviceUnknown = { status: 3 };

/** gRPC's `Health/Check`. */
export function checkHealth({ service }: HealthRequest): object {
  if (service !== "") throw new EtcdError(StatusCode.NOT_FOUND, "unknown service");
  return serving;
}

/** gRPC's `Health/List`. */
export function listHealth(): object {
  return { statuses: { "": serving } };
}

/** gRPC's `Health/Watch`. The status never changes: the stream ends when the door stops serving. */
export function watchHealth(call: StreamCall<HealthRequest, object>): void {
  let isAsked = false;
  call.listen({
    onMessage({ service }) {
      if (!isAsked) call.send(service === "" ? serving : serviceUnknown);
      isAsked = true;
    },
    onEnd() {
      if (!isAsked) call.end(new EtcdError(StatusCode.UNKNOWN, "EOF"));
    },
    onClose: () => undefined,
  });
}
