/**
 * Gets the host key that OpenSSH's client refused. The client only prints its fingerprint, but the operator must see
 * the key. So the client is started again with an empty known_hosts file and without any login method. It adds the
 * host's key to that file before the login.
 */
import { join } from 'node:path';
import { type KnownHostLine, type OfferedHostKey, offeredHostKey, parseKnownHosts } from '../basics/known-hosts.ts';
import { SshError } from '../basics/ssh-error.ts';
import { hostLabel, type SshTarget } from '../basics/target.ts';
import { readIfPresent } from '../config/world.ts';
import { hostKeyAlgorithms } from '../keys/key-algorithms.ts';
import { hostKeyError } from '../keys/host-key-errors.ts';
import { readKnownHosts } from '../keys/host-keys.ts';
import { judgeOfferedKey, readHostKeyRevocationLists } from '../keys/revoked-keys.ts';
import { knownHostsPathsOf } from '../ssh2/connect.ts';
import { type OpenSshLaunch, startOpenSshClient } from './client.ts';
import { openSshClientError } from './client-failure.ts';

/** True if the key of the host is not trusted. */
export function isHostKeyRefusal(stderr: string): boolean {
  return /^Host key verification failed\./m.test(stderr);
}

/** Arguments that make the client ask for a known key. It does so by itself, unless the setting gives an order. */
export async function preferKnownKeyArguments({ target, options }: OpenSshLaunch): Promise<string[]> {
  const setting = target.algorithms?.HostKeyAlgorithms;
  if (setting === undefined || /^[+-]/.test(setting)) return [];
  const { known } = hostKeyAlgorithms(target, await readKnownHosts(knownHostsPathsOf(target, options.knownHostsPaths)));
  return known.length === 0 ? [] : ['-o', `HostKeyAlgorithms=${setting.replace(/^\^?/, `$&${known.join(',')},`)}`];
}

/** Returns the same error as Synod's own SSH. */
export async function hostKeyRefusal(start: OpenSshLaunch, stderr: string): Promise<SshError> {
  const { target, options } = start;
  const known = await readKnownHosts(knownHostsPathsOf(target, options.knownHostsPaths));
  const revoked = await readHostKeyRevocationLists(target.revokedKeysPaths ?? [], hostLabel(target));
  // The first client has used up its stream through the jump host.
  const stream =
    options.stream && (await Promise.race([options.openProxy(target, options.signal), start.clock.expired]));
  const offered = await probe({ ...start, options: { ...options, stream } }, known);
  const judgement = judgeOfferedKey(offered, { known, revoked });
  return judgement.verdict === 'known'
    ? refusedByOpenSsh(target, stderr)
    : hostKeyError({ target, knownHosts: known, offered, judgement });
}

/** Throws SshError if the host offers no key. */
async function probe(start: OpenSshLaunch, known: readonly KnownHostLine[]): Promise<OfferedHostKey> {
  const { target, clock } = start;
  const algorithms = hostKeyAlgorithms(target, known).all.join(',');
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
