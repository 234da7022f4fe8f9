/** Reads the configuration and the files that it names; every failure says which file and which field. */
import { readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import * as z from 'zod';
import { type SeedReading, seedReadingOf } from '../../shared/contract/cluster/generation.ts';
import { CLIENT_API_SOCKET_FILE, nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { listenAddressesOf } from '../../shared/contract/cluster/node-addresses.ts';
import {
  type MemberAddress,
  membersInConfig,
  type NodeConfig,
  nodeConfigSchema,
} from '../../shared/contract/cluster/node-config.ts';
import { TRUST_STORE_FILE } from '../../shared/contract/cluster/trust.ts';
import type { TlsPems } from '../net/current-tls.ts';
import { CertificateError, NodeCertificates, type PemFile } from './node-certificates.ts';

/** Linux takes 108 bytes with the terminating zero; other systems fewer. */
const MAX_SOCKET_PATH_BYTES = 100;

export class ConfigError extends Error {
  override readonly name = 'ConfigError';
}

export interface SeedSnapshot extends SeedReading {
  /** Absolute. */
  readonly path: string;
  readonly slot: number;
  readonly sha256: string;
}

export interface LoadedNodeConfig {
  readonly config: NodeConfig;
  /** When the file, the duties or the trust store was last changed. */
  readonly writtenAtUnixMs: number;
  readonly self: MemberAddress;
  /** What the two ports are bound to. */
  readonly listen: { readonly peer: string; readonly client: string };
  /** Members that the file names, this node among them if it does not join. */
  readonly contacts: readonly MemberAddress[];
  /** Absolute. */
  readonly dataDir: string;
  /** The file that records that this node has run before. It is outside the data folder. */
  readonly firstStartPath: string;
  readonly dutiesPath: string;
  readonly drivesPath: string;
  readonly devicesPath: string;
  readonly adminSocket: string;
  readonly apiSocket: string;
  /** The snapshot that this node begins with; null: it begins empty, or joins others. */
  readonly seed: SeedSnapshot | null;
  readonly certificates: NodeCertificates;
  /** This field and `clientTls` always hold the current PEM texts of `certificates`. */
  readonly peerTls: TlsPems;
  /** null: clients speak plain HTTP/2. */
  readonly clientTls: TlsPems | null;
}

/** Throws ConfigError. */
export function loadNodeConfig(path: string): LoadedNodeConfig {
  const config = parseConfig(path);
  const at = (file: string) => resolve(dirname(path), file);
  const named = membersInConfig(config);
  const self = named.find((member) => member.nodeId === config.nodeId) as MemberAddress;
  const adminSocket = at(config.adminSocket);
  if (Buffer.byteLength(adminSocket) > MAX_SOCKET_PATH_BYTES)
    throw new ConfigError(
      `${path}: adminSocket: ${adminSocket} is longer than ${MAX_SOCKET_PATH_BYTES} bytes; choose a shorter path`,
    );
  const certificates = loadCertificates(path, config.tls);
  return {
    config,
    writtenAtUnixMs: Math.max(
      ...[resolve(path), nodeLayout.duties, join(dirname(config.tls.ca), TRUST_STORE_FILE)].map(
        (file) => statSync(at(file), { throwIfNoEntry: false })?.mtimeMs ?? 0,
      ),
    ),
    self,
    listen: listenAddressesOf({ ...config, ...self }),
    contacts: named,
    dataDir: at(config.dataDir),
    firstStartPath: at(config.birthFile),
    dutiesPath: at(nodeLayout.duties),
    drivesPath: join(dirname(at(config.birthFile)), nodeLayout.drives),
    devicesPath: join(dirname(at(config.birthFile)), nodeLayout.devices),
    adminSocket,
    apiSocket: resolve(dirname(adminSocket), CLIENT_API_SOCKET_FILE),
    seed:
      config.seed === undefined
        ? null
        : { ...config.seed, ...seedReadingOf(config.seed, config.generation), path: at(config.seed.file) },
    certificates,
    peerTls: certificates.peer,
    clientTls: certificates.client,
  };
}

function loadCertificates(path: string, { ca, peerCert, peerKey, client }: NodeConfig['tls']): NodeCertificates {
  const pem = (field: string, name: string): PemFile => {
    const file = resolve(dirname(path), name);
    return { path: file, where: `${path}: tls.${field}: ${file}` };
  };
  try {
    return new NodeCertificates({
      peer: { ca: pem('ca', ca), cert: pem('peerCert', peerCert), key: pem('peerKey', peerKey) },
      trust: client && pem('client.ca', join(dirname(client.ca), TRUST_STORE_FILE)),
      client: client && {
        ca: pem('client.ca', client.ca),
        cert: pem('client.cert', client.cert),
        key: pem('client.key', client.key),
      },
    });
  } catch (error) {
    throw error instanceof CertificateError ? new ConfigError(error.message, { cause: error }) : error;
  }
}

function parseConfig(path: string): NodeConfig {
  let parsed: unknown;
  try {
    parsed = JSON.parse(readFileSync(path, 'utf8'));
  } catch (error) {
    throw new ConfigError(`${path} cannot be read: ${(error as Error).message}`, { cause: error });
  }
  const result = nodeConfigSchema.safeParse(parsed);
  if (result.success) return result.data;
  throw new ConfigError(`${path} is not a valid node configuration:\n${z.prettifyError(result.error)}`, {
    cause: result.error,
  });
}
