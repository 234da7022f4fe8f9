/** Errors for host keys that are not trusted. */
import { hostKeyFingerprint, knownHostName, type OfferedHostKey } from '../basics/known-hosts.ts';
import { SshError } from '../basics/ssh-error.ts';
import type { OfferedKeyJudgement } from './revoked-keys.ts';

export function hostKeyError(about: {
  host: string;
  offered: OfferedHostKey;
  judgement: OfferedKeyJudgement;
}): SshError {
  const { host, offered, judgement } = about;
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
  return new SshError({
    ...place,
    kind: 'hostKeyChanged',
    problem: `its host key has changed: it presents ${shown}, but ${where} has ${known}`,
    nextStep: `This may be a man-in-the-middle attack. If the host was reinstalled, remove its old key (${remove}) and trust the new one.`,
    remedies: [{ kind: 'readRunbook', runbook: 'host-reinstalled' }],
  });
}
