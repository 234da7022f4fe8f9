/**
 * Reads lists of revoked host keys (RevokedHostKeys): one public key per line, or a KRL that `ssh-keygen -k` has
 * created.
 */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { decodeText } from '../../../../contract/basics/text-file.ts';
import { type HostKeyJudgement, judgeHostKey, type KnownHostLine, type OfferedHostKey } from '../basics/known-hosts.ts';
import { SshError } from '../basics/ssh-error.ts';
import { SshWireReader } from '../basics/wire.ts';

export interface HostKeyRevocationList {
  path: string;
  /** `key` is in wire format. */
  has: (key: Buffer) => boolean;
}

/**
 * If a list cannot be read, all keys count as revoked, like for ssh. Throws SshError `badConfiguration`, which names
 * `host`.
 */
export async function readHostKeyRevocationLists(
  paths: readonly string[],
  host: string,
): Promise<HostKeyRevocationList[]> {
  return await Promise.all(
    paths.map(async (path) => {
      try {
        return { path, has: revokedIn(await readFile(path)) };
      } catch (cause) {
        throw new SshError({
          kind: 'badConfiguration',
          host,
          problem: `RevokedHostKeys names ${path}, which cannot be read: ${(cause as Error).message}`,
          nextStep: 'Restore the file, or remove the line from the SSH configuration; the host was not contacted.',
          cause,
        });
      }
    }),
  );
}

/** `list`: the file that contains the key. */
export type OfferedKeyJudgement = HostKeyJudgement | { verdict: 'listed'; list: string };

/** Judges a key that a host has offered. */
export function judgeOfferedKey(
  offered: OfferedHostKey,
  lists: { known: readonly KnownHostLine[]; revoked: readonly HostKeyRevocationList[] },
): OfferedKeyJudgement {
  const list = lists.revoked.find(({ has }) => has(Buffer.from(offered.publicKey, 'base64')));
  return list === undefined ? judgeHostKey(lists.known, offered) : { verdict: 'listed', list: list.path };
}

const KRL_MAGIC = 'SSHKRL\n\0';

/** Throws if the file has neither format. */
function revokedIn(list: Buffer): HostKeyRevocationList['has'] {
  return list.toString('latin1', 0, KRL_MAGIC.length) === KRL_MAGIC ? revokedInKrl(list) : revokedInText(list);
}

function revokedInText(list: Buffer): HostKeyRevocationList['has'] {
  const lines = decodeText(list).split('\n');
  const keys = new Set<string>();
  for (const [index, line] of lines.entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const key = /^\s*\S+\s+(AAAA[A-Za-z0-9+/]+=*)(\s|$)/.exec(line)?.[1];
    if (key === undefined) throw new Error(`line ${index + 1} is not a public key`);
    keys.add(key);
  }
  return (key) => keys.has(key.toString('base64'));
}

/**
 * Reads revoked keys and digests of keys from OpenSSH's PROTOCOL.krl. Ignores entries about certificates, which only
 * OpenSSH supports.
 */
function revokedInKrl(list: Buffer): HostKeyRevocationList['has'] {
  const revoked = new Set<string>();
  const sections = new Map([
    [2, 'key'],
    [3, 'sha1'],
    [5, 'sha256'],
  ]);
  // Skips magic text, format version, and the list's number, date and flags.
  const reader = new SshWireReader(list.subarray(KRL_MAGIC.length + 4 + 3 * 8));
  reader.string();
  reader.string();
  while (!reader.isAtEnd) {
    const kind = sections.get(reader.byte());
    const section = new SshWireReader(reader.string());
    if (kind === undefined) continue;
    while (!section.isAtEnd) revoked.add(`${kind} ${section.string().toString('base64')}`);
  }
  const digest = (kind: string, key: Buffer): string => `${kind} ${createHash(kind).update(key).digest('base64')}`;
  return (key) =>
    [`key ${key.toString('base64')}`, digest('sha1', key), digest('sha256', key)].some((one) => revoked.has(one));
}
