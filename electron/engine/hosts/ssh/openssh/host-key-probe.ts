/**
 * Gets the host key that OpenSSH's client refused. The client only prints its fingerprint, but the operator must see
 * the key. So the client is started again with an empty known_hosts file and without any login method. It adds the
 * host's key to that file before the login. The keys of jump hosts are still verified.
 */
import { join } from 'node:path';
import { jumpHostError } from '../basics/hop-failure.ts';
import {
  type KnownHostLine,
  knownHostName,
  type OfferedHostKey,
  offeredHostKey,
  parseKnownHosts,
} from '../basics/known-hosts.ts';
import { SshError } from '../basics/ssh-error.ts';
import { hostLabel, type SshTarget } from '../basics/target.ts';
import { readIfPresent } from '../config/world.ts';
import { hostKeyAlgorithms } from '../keys/host-key-algorithms.ts';
import { hostKeyError } from '../keys/host-key-errors.ts';
import { readKnownHosts } from '../keys/host-keys.ts';
import { judgeOfferedKey, readHostKeyRevocationLists } from '../keys/revoked-keys.ts';
import { knownHostsPathsOf } from '../ssh2/connect.ts';
import { type OpenSshLaunch, startOpenSshClient } from './client.ts';
import { jumpChainOf } from './client-config.ts';
import { openSshClientError } from './client-failure.ts';

/** True if the key of the host or a jump host is not trusted. */
export function isHostKeyRefusal(stderr: string): boolean {
  return /^Host key verification failed\./m.test(stderr);
}

/** Returns the same error as Synod's own SSH. If the key belongs to a jump host, the error says so. */
export async function hostKeyRefusal(start: OpenSshLaunch, stderr: string): Promise<SshError> {
  const { target, options } = start;
  const name = /(?:is known|[Hh]ost key) for (\S+) (?:and|has|is)/.exec(stderr)?.[1];
  const refused = jumpChainOf(target).find((one) => knownHostName(one) === name) ?? target;
  const known = await readKnownHosts(knownHostsPathsOf(refused, options.knownHostsPaths));
  const revoked = await readHostKeyRevocationLists(refused.revokedKeysPaths ?? [], hostLabel(refused));
  const offered = await probe({ ...start, target: refused }, known);
  const judgement = judgeOfferedKey(offered, { known, revoked });
  const error =
    judgement.verdict === 'known'
      ? refusedByOpenSsh(refused, stderr)
      : hostKeyError({ host: hostLabel(refused), offered, judgement });
  return refused === target ? error : jumpHostError(target, error);
}

/** Throws SshError if the host offers no key. */
async function probe(start: OpenSshLaunch, known: readonly KnownHostLine[]): Promise<OfferedHostKey> {
  const { target, clock } = start;
  const algorithms = hostKeyAlgorithms(target, known).join(',');
  const shownPath = (folder: string): string => join(folder, 'shown');
  const client = await startOpenSshClient(start, (folder) => {
    const settings = [
      'StrictHostKeyChecking=accept-new',
      `UserKnownHostsFile="${shownPath(folder)}"`,
      'RevokedHostKeys=none',
      'PreferredAuthentications=none',
      'PubkeyAuthentication=no',
      ...(algorithms === '' ? [] : [`HostKeyAlgorithms=${algorithms}`]),
    ];
    return ['-N', '-T', ...settings.flatMap((setting) => ['-o', setting])];
  });
  try {
    const stderr = await Promise.race([client.process.ended, clock.expired]);
    const [shown] = parseKnownHosts((await readIfPresent(shownPath(client.folder))) ?? '');
    if (shown === undefined) throw openSshClientError(target, stderr);
    return offeredHostKey(Buffer.from(shown.publicKey, 'base64'), target);
  } finally {
    client.askpass.close();
    client.process.kill();
  }
}

/** The reason is known only to OpenSSH, for example a failed KnownHostsCommand. */
function refusedByOpenSsh(target: SshTarget, stderr: string): SshError {
  return new SshError({
    kind: 'hostKeyRevoked',
    host: hostLabel(target),
    problem: `its host key is known to Synod, but the system's ssh refuses it: ${stderr.trim().split('\n').at(-2) ?? ''}`,
    nextStep: 'Check KnownHostsCommand in the SSH configuration before you log in to the host.',
  });
}
