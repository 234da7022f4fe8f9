/** Reads OpenSSH's known_hosts files (sshd(8), "SSH_KNOWN_HOSTS FILE FORMAT") and judges host keys. Pure. */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import { matchesSshPatternList } from './patterns.ts';

export interface KnownHostLine {
  /** File and line number, from 1. */
  path: string;
  number: number;
  marker: 'none' | 'revoked' | 'certAuthority';
  /** Comma-separated patterns, or one hashed name: "|1|salt|hash". */
  names: string;
  keyType: string;
  /** Key in SSH's wire format, as base64. */
  publicKey: string;
}

/** Names under which a host's key is stored. */
export interface HostKeyLocation {
  address: string;
  port: number;
  /** Used instead of address and port (HostKeyAlias). */
  hostKeyAlias?: string | undefined;
}

/** A key that a host offered during the key exchange. */
export interface OfferedHostKey extends HostKeyLocation {
  /** "ssh-ed25519", "ecdsa-sha2-nistp256", "ssh-rsa", … */
  keyType: string;
  /** "SHA256:" and unpadded base64, as ssh-keygen -l prints it. */
  fingerprint: string;
  /** SSH wire format, base64. */
  publicKey: string;
}

/** `line`: the line that contradicts the key. `changed`: the known key of the same type, if there is one. */
export type HostKeyJudgement =
  { verdict: 'known' | 'unknown' } | { verdict: 'changed' | 'revoked'; line: KnownHostLine };

/** Ignores invalid lines, like ssh. */
export function parseKnownHosts(text: string, path = ''): KnownHostLine[] {
  return text.split('\n').flatMap((line, index) => {
    const words = line.trim().split(/\s+/);
    const marker = words[0] === '@revoked' ? 'revoked' : words[0] === '@cert-authority' ? 'certAuthority' : 'none';
    const [names, keyType, publicKey] = marker === 'none' ? words : words.slice(1);
    if (names === undefined || names.startsWith('#') || keyType === undefined || publicKey === undefined) return [];
    if (keyTypeOf(Buffer.from(publicKey, 'base64')) !== keyType) return [];
    return [{ path, number: index + 1, marker, names, keyType, publicKey } satisfies KnownHostLine];
  });
}

/** Parses an offered key in wire format. */
export function offeredHostKey(wireKey: Buffer, place: HostKeyLocation): OfferedHostKey {
  return {
    address: place.address,
    port: place.port,
    hostKeyAlias: place.hostKeyAlias,
    keyType: keyTypeOf(wireKey) ?? 'unreadable',
    fingerprint: hostKeyFingerprint(wireKey),
    publicKey: wireKey.toString('base64'),
  };
}

/** "SHA256:…" of a key in wire format. */
export function hostKeyFingerprint(wireKey: Buffer): string {
  return `SHA256:${createHash('sha256').update(wireKey).digest('base64').replace(/=+$/, '')}`;
}

/** A host's name in known_hosts: its alias, the address alone for port 22, otherwise "[address]:port". */
export function knownHostName(place: HostKeyLocation): string {
  const address = place.address.toLowerCase();
  return place.hostKeyAlias ?? (place.port === 22 ? address : `[${address}]:${place.port}`);
}

/**
 * Stricter than ssh in one point: if only keys of other types are known for the host, the result is `changed`, not
 * `unknown`. The key exchange prefers known types. So the real host offers a known key, while an attacker would offer
 * a new type.
 */
export function judgeHostKey(lines: readonly KnownHostLine[], offered: OfferedHostKey): HostKeyJudgement {
  const ofHost = linesOf(lines, offered);
  const isOffered = (line: KnownHostLine): boolean => line.publicKey === offered.publicKey;
  const revoked = ofHost.find((line) => line.marker === 'revoked' && isOffered(line));
  if (revoked) return { verdict: 'revoked', line: revoked };
  const plain = ofHost.filter((line) => line.marker === 'none');
  if (plain.some(isOffered)) return { verdict: 'known' };
  const other = plain.find((line) => line.keyType === offered.keyType) ?? plain[0];
  if (other) return { verdict: 'changed', line: other };
  // Like ssh, accepts the key that is stored without a port for a host on another port.
  const bare = linesOf(lines, { address: offered.address, port: 22 });
  const isSame = offered.hostKeyAlias === undefined && bare.some((line) => line.marker === 'none' && isOffered(line));
  const isRevoked = bare.some((line) => line.marker === 'revoked' && isOffered(line));
  return { verdict: isSame && !isRevoked ? 'known' : 'unknown' };
}

/** Known keys of this host, in file order. */
export function knownKeysOf(lines: readonly KnownHostLine[], place: HostKeyLocation): KnownHostLine[] {
  return linesOf(lines, place).filter((line) => line.marker === 'none');
}

/** Types of this host's known keys, in file order. */
export function knownKeyTypes(lines: readonly KnownHostLine[], place: HostKeyLocation): string[] {
  return [...new Set(knownKeysOf(lines, place).map((line) => line.keyType))];
}

/** Lines about this host, with any marker. */
function linesOf(lines: readonly KnownHostLine[], place: HostKeyLocation): KnownHostLine[] {
  const name = knownHostName(place);
  return lines.filter(({ names }) =>
    names.startsWith('|') ? matchesHashed(names, name) : matchesSshPatternList(names.toLowerCase(), name.toLowerCase()),
  );
}

/** "|1|salt|hash": the hash is the name's HMAC-SHA1 with the salt (ssh-keygen -H). */
function matchesHashed(hashedName: string, name: string): boolean {
  const [, version, salt, hash] = hashedName.split('|');
  if (version !== '1' || salt === undefined || hash === undefined) return false;
  const expected = Buffer.from(hash, 'base64');
  const actual = createHmac('sha1', Buffer.from(salt, 'base64')).update(name).digest();
  return expected.length === actual.length && timingSafeEqual(expected, actual);
}

/** The type at the start of a key in wire format. null: not a key. */
function keyTypeOf(wireKey: Buffer): string | null {
  if (wireKey.length < 4) return null;
  const length = wireKey.readUInt32BE(0);
  return length > 0 && length <= 64 && wireKey.length > 4 + length ? wireKey.toString('latin1', 4, 4 + length) : null;
}
