import { identityOfPem, type Services, type SocketServerOptions } from "@meridian/transport";

import type { NodeConfig } from "../config/node-config.ts";
import { settingDigests } from "../config/setting-digests.ts";

/** Extends a node's services to report what `meridian fleet diff` compares with a file. */
export function withSettingsReport(
  services: Services,
  config: NodeConfig,
  tls: SocketServerOptions["tls"],
): Services {
  const { admin } = services;
  const listed = admin?.doors?.bind(admin);
  if (admin === undefined || listed === undefined) return services;
  const report = () => ({
    // A rendered configuration has the name only in its certificate.
    platformName:
      config.platformName ?? (tls && identityOfPem(tls.current.certificate, {})?.platform),
    settingDigests: settingDigests(config),
  });
  let known: ReturnType<typeof report> | undefined;
  const doors: typeof listed = async (...asked) => {
    return { ...(await listed(...asked)), ...(known ??= report()) };
  };
  return { ...services, admin: { ...admin, doors } };
}
