/** Selects the host key algorithms to offer, and their order. Pure. */
import type { ServerHostKeyAlgorithm } from 'ssh2';
import { type KnownHostLine, knownKeyTypes } from '../basics/known-hosts.ts';
import { matchesSshPatternList } from '../basics/patterns.ts';
import type { SshTarget } from '../basics/target.ts';

const USUAL: readonly ServerHostKeyAlgorithm[] = [
  'ssh-ed25519',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
  'rsa-sha2-512',
  'rsa-sha2-256',
];
/** Uses SHA-1, so it is only offered if it is configured. */
const ON_REQUEST: ServerHostKeyAlgorithm = 'ssh-rsa';

/**
 * Like ssh, offers the types of known keys first, so that a host with several keys uses a known one. A configured
 * list keeps its order. Empty: Synod's own SSH supports none of the configured algorithms.
 */
export function hostKeyAlgorithms(target: SshTarget, knownHosts: readonly KnownHostLine[]): ServerHostKeyAlgorithm[] {
  const configured = target.hostKeyAlgorithms ?? '';
  const list = configured.replace(/^[+^-]/, '');
  const named = [...USUAL, ON_REQUEST].filter((algorithm) => matchesSshPatternList(list, algorithm));
  if (configured !== '' && !/^[+^-]/.test(configured)) return inOrderOf(list, named);
  const known = knownKeyTypes(knownHosts, target);
  const isKnown = (algorithm: ServerHostKeyAlgorithm): boolean =>
    known.includes(algorithm.startsWith('rsa-sha2-') ? 'ssh-rsa' : algorithm);
  const preferred = [...USUAL.filter(isKnown), ...USUAL.filter((algorithm) => !isKnown(algorithm))];
  if (configured.startsWith('+')) return [...new Set([...preferred, ...named])];
  if (configured.startsWith('^')) return [...new Set([...inOrderOf(list, named), ...preferred])];
  return configured.startsWith('-') ? preferred.filter((algorithm) => !named.includes(algorithm)) : preferred;
}

function inOrderOf(list: string, named: readonly ServerHostKeyAlgorithm[]): ServerHostKeyAlgorithm[] {
  const ordered = list.split(',').flatMap((pattern) => named.filter((one) => matchesSshPatternList(pattern, one)));
  return [...new Set(ordered)];
}
