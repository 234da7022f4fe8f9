import { InvalidArgumentError } from 'commander';
import { readFingerprint } from '../contract/fingerprint.ts';

/** The parser of an option with a host key's fingerprint. */
export function parseFingerprint(typed: string): string {
  const read = readFingerprint(typed);
  if (typeof read === 'string') return read;
  throw new InvalidArgumentError(`${read.message}.`);
}
