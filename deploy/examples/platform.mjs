import { readFileSync } from "node:fs";
import { connect } from "meridian";

/**
 * Connects from a region to the platform at MERIDIAN_ENDPOINTS (host:port,...), which by default is
 * that of `npm start`. For a platform with TLS, TLS_CA, TLS_CERT and TLS_KEY name the PEM files.
 */
export function connectNear(region = process.env["MERIDIAN_REGION"]) {
  const endpoints = process.env["MERIDIAN_ENDPOINTS"] ?? "127.0.0.1:7411";
  if (process.env["TLS_CA"] === undefined) return connect({ endpoints, region });
  const tls = { authority: pem("TLS_CA"), certificate: pem("TLS_CERT"), key: pem("TLS_KEY") };
  return connect({ endpoints, region, tls });
}

function pem(variable) {
  const file = process.env[variable];
  if (file === undefined) throw new Error(`${variable} is not set`);
  return readFileSync(file);
}
