/** The algorithms that Synod's own SSH offers to a host, and the errors if none fits. */
import type { Algorithms } from 'ssh2';
import known from 'ssh2/lib/protocol/constants.js';
import { asNextStep } from '../../../state/failures/pure/advice.ts';
import { allowedAlgorithms } from '../basics/algorithm-list.ts';
import type { KnownHostLine } from '../basics/known-hosts.ts';
import { SshError } from '../basics/ssh-error.ts';
import { type AlgorithmSetting, hostLabel, type SshTarget } from '../basics/target.ts';
import { hostKeyAlgorithms } from '../keys/key-algorithms.ts';
import { needsOpenSshAdvice } from '../keys/key-file.ts';

/** Keyed by ssh2's word for the kind of algorithm. */
const SETTING_OF: Readonly<Record<string, AlgorithmSetting>> = {
  'key exchange': 'KexAlgorithms',
  cipher: 'Ciphers',
  MAC: 'MACs',
  'host key': 'HostKeyAlgorithms',
};

/** Throws SshError `badConfiguration` if a setting leaves nothing to offer, because ssh2 would then use its defaults. */
export function offeredAlgorithms(target: SshTarget, knownHosts: readonly KnownHostLine[]): Algorithms {
  const { KexAlgorithms, Ciphers, MACs } = target.algorithms ?? {};
  const required = <Name>(setting: AlgorithmSetting, names: Name[]): Name[] => {
    if (names.length === 0) throw unsupportedSetting(target, setting);
    return names;
  };
  const kex = allowedAlgorithms(KexAlgorithms, { usual: known.DEFAULT_KEX, supported: known.SUPPORTED_KEX });
  // In a group exchange, Node tests the host's prime on the main thread, which stalls the engine.
  const withFixedGroup = kex.filter((name) => !name.includes('group-exchange'));
  const ciphers = allowedAlgorithms(Ciphers, { usual: known.DEFAULT_CIPHER, supported: known.SUPPORTED_CIPHER });
  const macs = allowedAlgorithms(MACs, { usual: known.DEFAULT_MAC, supported: known.SUPPORTED_MAC });
  const needingNoMac = required('Ciphers', ciphers).filter((name) => /gcm|poly1305/.test(name));
  return {
    kex: required('KexAlgorithms', withFixedGroup),
    // ssh2 negotiates a MAC even if the cipher does not use it.
    ...(macs.length > 0 ? { cipher: ciphers, hmac: macs } : { cipher: required('MACs', needingNoMac) }),
    serverHostKey: required('HostKeyAlgorithms', hostKeyAlgorithms(target, knownHosts).all),
    compress: ['none'],
  };
}

function unsupportedSetting(target: SshTarget, setting: AlgorithmSetting): SshError {
  return new SshError({
    kind: 'badConfiguration',
    host: hostLabel(target),
    problem: `"${setting} ${target.algorithms?.[setting]}" in the SSH configuration allows no algorithm that Synod's built-in SSH client supports; the host was not contacted`,
    ...asNextStep(needsOpenSshAdvice(target, 'these algorithms')),
  });
}

/** null: the handshake did not fail for lack of a common algorithm. */
export function noCommonAlgorithmError(target: SshTarget, cause: Error): SshError | null {
  const kind = /no matching (?:\S+>\S+ )?(key exchange|cipher|MAC|host key)/.exec(cause.message)?.[1] ?? '';
  const setting = SETTING_OF[kind];
  if (setting === undefined) return null;
  const allowed = target.algorithms?.[setting] === undefined ? '' : ` and ${setting} in the SSH configuration allows`;
  return new SshError({
    kind: 'protocol',
    host: hostLabel(target),
    problem: `the SSH handshake failed: the host accepts no ${kind} algorithm that Synod's built-in SSH client supports${allowed}`,
    ...asNextStep(needsOpenSshAdvice(target, 'other algorithms')),
    cause,
  });
}
