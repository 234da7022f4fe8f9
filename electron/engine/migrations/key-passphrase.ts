/**
 * The first releases read a passphrase on stdin as UTF-8 whatever its encoding, and kept a byte order mark. The key files
 * that they exported are sealed with that text. Returns it, or null if it equals today's reading of `input`.
 */
export function undecodedPassphrase(input: Buffer, passphrase: string): string | null {
  const [undecoded = ''] = String(input).split(/\r?\n/);
  return undecoded === passphrase ? null : undecoded;
}
