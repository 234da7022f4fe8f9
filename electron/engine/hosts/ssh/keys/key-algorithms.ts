/** Selects the signature algorithms for host keys and logins, as the SSH configuration allows them. Pure. */
import type { ServerHostKeyAlgorithm } from 'ssh2';
import { allowedAlgorithms } from '../basics/algorithm-list.ts';
import { keyTypeOf } from '../basics/key-types.ts';
import { type KnownHostLine, knownKeyTypes } from '../basics/known-hosts.ts';
import type { SshTarget } from '../basics/target.ts';
import { SshWireReader } from '../basics/wire.ts';

const USUAL: readonly ServerHostKeyAlgorithm[] = [
  'ssh-ed25519',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
  'rsa-sha2-512',
  'rsa-sha2-256',
];
/** ssh-rsa uses SHA-1, so it is only offered if it is configured. */
const SUPPORTED = [...USUAL, 'ssh-rsa'] as const;

/**
 * The allowed algorithms: those for which a key of the host is `known`, and `all` with the known ones first, so that a host
 * with several keys uses a known one. `all` is empty if Synod's own SSH supports none of the configured algorithms.
 */
export function hostKeyAlgorithms(target: SshTarget, knownHosts: readonly KnownHostLine[]) {
  const types = knownKeyTypes(knownHosts, target);
  const allowed = allowedAlgorithms(target.algorithms?.HostKeyAlgorithms, { usual: USUAL, supported: SUPPORTED });
  const known = allowed.filter((algorithm) => types.includes(keyTypeOf(algorithm)));
  return { known, all: [...new Set([...known, ...allowed])] };
}

/** null: the configuration does not restrict them. */
export function loginAlgorithms({ algorithms }: SshTarget): string[] | null {
  const setting = algorithms?.PubkeyAcceptedAlgorithms;
  return setting === undefined ? null : allowedAlgorithms(setting, { usual: USUAL, supported: SUPPORTED });
}

/** Why the configuration forbids a login with this public key (wire format). null: it does not. */
export function whyLoginKeyIsExcluded(key: Buffer, target: SshTarget): string | null {
  const type = new SshWireReader(key).text();
  const isAllowed = loginAlgorithms(target)?.map(keyTypeOf).includes(type) ?? true;
  return isAllowed ? whyKeyIsTooShort(key, target) : `PubkeyAcceptedAlgorithms excludes its type ${type}`;
}

/** null: it is no RSA key, or long enough. */
export function whyKeyIsTooShort(key: Buffer, { minRsaBits }: SshTarget): string | null {
  const reader = new SshWireReader(key);
  if (minRsaBits === undefined || reader.text() !== 'ssh-rsa') return null;
  const [, modulus] = [reader.string(), reader.string()];
  const bits = BigInt(`0x0${modulus.toString('hex')}`).toString(2).length;
  return bits < minRsaBits ? `it has ${bits} bits, and RequiredRSASize is ${minRsaBits}` : null;
}
