/** Fingerprints of host keys as people copy them. */
import type { ParseFailure } from './quantities.ts';

/** Reads a SHA-256 fingerprint in the formats of ssh-keygen, cloud consoles and others. Returns ssh-keygen's format. */
export function parseSshFingerprint(typed: string): string | ParseFailure {
  const text = typed.trim();
  // Accepts a whole line of `ssh-keygen -l` too.
  const written = /(?:^|\s)SHA-?256:(\S+)/i.exec(text)?.[1] ?? text;
  const hex = written.replaceAll(':', '');
  if (/^[\da-f]{64}$/i.test(hex))
    return sha256(btoa(hex.replace(/../g, (byte) => String.fromCharCode(Number.parseInt(byte, 16)))));
  if (/^[A-Za-z0-9+/]{43}=?$/.test(written)) return sha256(written);
  const isMd5 = /^(MD5:)?([\da-f]{2}:){15}[\da-f]{2}$/i.test(text);
  return {
    kind: 'malformed',
    message: `${isMd5 ? 'This is an MD5 fingerprint. ' : ''}Specify "SHA256:" followed by 43 characters, as printed on the host by "ssh-keygen -E sha256 -lf /etc/ssh/ssh_host_ed25519_key.pub"`,
  };
}

function sha256(base64: string): string {
  return `SHA256:${base64.replace(/=$/, '')}`;
}
