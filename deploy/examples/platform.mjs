import { readFileSync } from "node:fs";
import { connect } from "@meridian/client";
import { parse } from "yaml";

/**
 * Connects from a region to the platform at MERIDIAN_ENDPOINTS (host:port,...). By default,
 * connects to the local platform in this directory, using its certificates.
 */
export function connectNear(region = process.env["MERIDIAN_REGION"]) {
  const given = process.env["MERIDIAN_ENDPOINTS"]?.split(",");
  return connect({
    ...(given === undefined ? localPlatform(region) : { endpoints: given }),
    region,
  });
}

function localPlatform(region) {
  const file = process.env["MERIDIAN_TOPOLOGY"] ?? ".meridian/topology.yaml";
  const { nodes, tls } = parse(readFileSync(file, "utf8"));
  const near = nodes.filter((node) => node.tier === "regional" && node.region === region);
  const endpoints = (near.length > 0 ? near : nodes).map((node) => node.address);
  if (tls === undefined) return { endpoints };
  const { authority, certificate, key } = tls;
  const [ca, own, secret] = [authority, certificate, key].map((path) => readFileSync(path));
  return { endpoints, tls: { authority: ca, certificate: own, key: secret } };
}
