/** Errors for host keys that are not trusted. */
import { hostKeyFingerprint, knownHostName, type OfferedHostKey, type KnownHostLine } from '../basics/known-hosts.ts';
import { SshError } from '../basics/ssh-error.ts';
import { hostLabel, type SshTarget } from '../basics/target.ts';
import { hostKeyAlgorithms } from './key-algorithms.ts';
import type { OfferedKeyJudgement } from './revoked-keys.ts';

export function hostKeyError(about: {
  target: SshTarget;
  knownHosts: readonly KnownHostLine[];
  offered: OfferedHostKey;
  judgement: OfferedKeyJudgement;
}): SshError {
  const { target, knownHosts, offered, judgement } = about;
  const host = hostLabel(target);
  const shown = `${offered.keyType} ${offered.fingerprint}`;
  const place = { host, offeredKey: offered };
  if (!('line' in judgement) && !('list' in judgement)) {
    return new SshError({
      ...place,
      kind: 'hostKeyUnknown',
      problem: `its host key is not known yet: ${shown}`,
      nextStep:
        'Compare the fingerprint with the one on the host (ssh-keygen -lf /etc/ssh/ssh_host_*_key.pub), then trust it.',
    });
  }
  const where = 'list' in judgement ? judgement.list : `line ${judgement.line.number} of ${judgement.line.path}`;
  if (judgement.verdict !== 'changed') {
    return new SshError({
      ...place,
      kind: 'hostKeyRevoked',
      problem: `its host key is revoked: ${shown} (${where})`,
      nextStep: 'Do not log in until the host has a new host key.',
    });
  }
  const { path, keyType, publicKey } = judgement.line;
  const known = `${keyType} ${hostKeyFingerprint(Buffer.from(publicKey, 'base64'))}`;
  const remove = `ssh-keygen -R '${knownHostName(offered)}' -f '${path}'`;
  // As an algorithm, ssh-rsa means SHA-1, which current servers do not offer.
  const allowed = hostKeyAlgorithms(target, knownHosts).known.filter((algorithm) => algorithm !== 'ssh-rsa');
  const isExcluded = target.algorithms?.HostKeyAlgorithms && allowed.length === 0;
  if (isExcluded && keyType !== offered.keyType)
    return new SshError({
      host,
      kind: 'badConfiguration',
      problem: `HostKeyAlgorithms in the SSH configuration does not allow its known key (${known}, ${where}), so it presents ${shown}, which is not known`,
      nextStep: `Allow ${keyType === 'ssh-rsa' ? 'rsa-sha2-512' : keyType} in that setting. Or compare the new fingerprint with the one on the host, remove the old key (${remove}) and trust the new one.`,
    });
  return new SshError({
    ...place,
    kind: 'hostKeyChanged',
    problem: `its host key has changed: it presents ${shown}, but ${where} has ${known}`,
    nextStep: `This may be a man-in-the-middle attack. If the host was reinstalled, remove its old key (${remove}) and trust the new one.`,
    remedies: [{ kind: 'readRunbook', runbook: 'host-reinstalled' }],
  });
}
