/** The address and credentials for a server of another system. */
export interface SourcePlace {
  readonly host: string;
  readonly port: number;
  /** `USER:PASSWORD` for etcd, `scheme:proof` for ZooKeeper, a token for Consul, or none. */
  readonly auth?: string | undefined;
  /** Certificates as PEM; undefined: plain text. */
  readonly tls?: SourceTls | undefined;
}

/** The trusted CAs and the client certificate. */
export interface SourceTls {
  /** CA certificates for verifying the server. Defaults to Node's trust store. */
  readonly ca?: Buffer | undefined;
  readonly cert?: Buffer | undefined;
  readonly key?: Buffer | undefined;
}
