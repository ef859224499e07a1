import { describe, expect, test } from "vitest";
import {
  ErrorCode,
  MeridianError,
  RpcStatus,
  decodeStatusDetails,
  encodeStatusDetails,
  errorCodeName,
  errorCodeNumber,
  grpcStatusOf,
  isErrorCode,
  isRetryable,
} from "../src/index.ts";

const names = Object.keys(ErrorCode).filter(isErrorCode);

describe("error codes", () => {
  test("every code of the protocol has a name, a number and a gRPC status", () => {
    expect(names).toHaveLength(Object.keys(ErrorCode).length - 1);
    for (const name of names) {
      expect(errorCodeName(errorCodeNumber(name))).toBe(name);
      expect(grpcStatusOf(name)).toBeGreaterThan(0);
    }
  });

  test("codes of newer versions are UNKNOWN", () => {
    expect(errorCodeName(4711)).toBe("UNKNOWN");
    expect(errorCodeName(0)).toBe("UNKNOWN");
    expect(isErrorCode("toString")).toBe(false);
  });

  test("a call that may have taken effect is not retryable", () => {
    expect(isRetryable("UNKNOWN")).toBe(false);
    expect(isRetryable("DEADLINE")).toBe(false);
    expect(isRetryable("NOT_LEADER")).toBe(true);
  });
});

describe("MeridianError", () => {
  test("survives a response unchanged", () => {
    const error = new MeridianError("MOVED", "owned by eu-west", { hint: "eu-west" });
    const again = MeridianError.fromWire(error.toWire());
    expect(again).toEqual(error);
    expect(again.message).toBe("[MOVED] owned by eu-west");
  });

  test.each(names)("%s survives the details of a gRPC status", (code) => {
    const error = new MeridianError(code, "why", {
      hint: "node-3",
      retryAfterMs: 1250,
      causalToken: "AQFhAQc",
    });
    expect(decodeStatusDetails(encodeStatusDetails(error))).toEqual(error);
  });

  test("status details mark exactly the calls that may be repeated", () => {
    const told = names.filter((code) => {
      const { details } = RpcStatus.decode(encodeStatusDetails(new MeridianError(code, "why")));
      return details.some(({ typeUrl }) => typeUrl.endsWith("/google.rpc.RetryInfo"));
    });
    expect(told).toEqual(names.filter((code) => isRetryable(code)));
  });

  test("a retry delay is never rounded down", () => {
    const error = new MeridianError("OVERLOADED", "busy", { retryAfterMs: 0.4 });
    expect(error.toWire().retryAfterMs).toBe(1);
    expect(decodeStatusDetails(encodeStatusDetails(error))?.retryAfterMs).toBe(1);
  });

  test("details of other systems are not mistaken for the platform's", () => {
    expect(decodeStatusDetails(RpcStatus.encode({ code: 5, message: "x" }))).toBeUndefined();
  });
});
