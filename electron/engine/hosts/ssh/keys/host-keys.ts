/**
 * Reads trusted host keys from known_hosts files. Adds keys that the operator has confirmed to Synod's own file. The
 * check of an offered key is `judgeHostKey` in ../basics/known-hosts.ts.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import {
  hostKeyFingerprint,
  judgeHostKey,
  type KnownHostLine,
  knownHostName,
  type OfferedHostKey,
  parseKnownHosts,
} from '../basics/known-hosts.ts';
import { SshError } from '../basics/ssh-error.ts';
import { readIfPresent } from '../config/world.ts';

/** All lines of these files. Missing files are ignored. */
export async function readKnownHosts(paths: readonly string[]): Promise<KnownHostLine[]> {
  const texts = await Promise.all(paths.map(readIfPresent));
  return texts.flatMap((text, index) => parseKnownHosts(text ?? '', paths[index]));
}

/**
 * Adds the offered key to Synod's known_hosts file, after the operator has confirmed its fingerprint. Creates the
 * file with its folder if necessary. Does nothing if the key is already trusted. Refuses a key with another
 * fingerprint, and a host with a different known key. The file is synced to disk.
 */
export async function trustHostKey(request: {
  path: string;
  offered: OfferedHostKey;
  confirmedFingerprint: string;
}): Promise<void> {
  const { path, offered } = request;
  const fingerprint = hostKeyFingerprint(Buffer.from(offered.publicKey, 'base64'));
  if (fingerprint !== request.confirmedFingerprint) {
    throw refusal(offered, 'the confirmed fingerprint does not match the key that the host presented');
  }
  const present = (await readIfPresent(path)) ?? '';
  const { verdict } = judgeHostKey(parseKnownHosts(present), offered);
  if (verdict === 'known') return;
  if (verdict !== 'unknown') throw refusal(offered, `its key in ${path} is different or revoked`);
  await addKnownHostKeys(path, knownHostName(offered), [offered]);
}

/** Stores keys that are already known for the host under this name. The file is synced to disk. */
export async function addKnownHostKeys(
  path: string,
  name: string,
  keys: readonly Pick<KnownHostLine, 'keyType' | 'publicKey'>[],
): Promise<void> {
  const present = (await readIfPresent(path)) ?? '';
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  const lineBreak = present === '' || present.endsWith('\n') ? '' : '\n';
  const lines = keys.map(({ keyType, publicKey }) => `${name} ${keyType} ${publicKey}\n`);
  await writeFile(path, lineBreak + lines.join(''), { flag: 'a', mode: 0o600, flush: true });
}

function refusal(offered: OfferedHostKey, problem: string): SshError {
  return new SshError({
    kind: 'hostKeyChanged',
    problem,
    host: knownHostName(offered),
    offeredKey: offered,
    nextStep: 'Compare the fingerprint at the console of the host before you trust it.',
  });
}
