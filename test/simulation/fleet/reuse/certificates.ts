/**
 * Issuing and parsing certificates would take a fifth of a seed. So seeds share ids, and the real certificates for them.
 * What a seed gets does not depend on the seeds before it, except for the bits of the keys.
 */
import crypto, { type KeyObject, type X509Certificate } from 'node:crypto';
import {
  createCertificateAuthority,
  issueCertificate,
  type KeyPair,
} from '../../../../electron/engine/state/certificates/certificates.ts';
import {
  certificateExpiry,
  certificateFingerprint,
  isSignedBy,
} from '../../../../electron/engine/state/certificates/validity.ts';
import { newId } from '../../../../electron/engine/state/store/ids.ts';
import { remembered } from '../node/certificates.ts';
import { swap } from '../virtual/swap.ts';
import { BEGIN_UNIX_MS } from '../virtual/timers.ts';
import { currentRuntime, ofEachSeed } from '../virtual/virtual-time.ts';

/** Each set of ids sorts in another order. */
const SETS_OF_IDS = 4;
const MOST_PAIRS = 5000;
const DAY_MS = 86_400_000;

const seed = ofEachSeed(({ random }) => ({ ids: random.integer(1, SETS_OF_IDS), counts: new Map<string, number>() }));
const pairs = new Map<string, Promise<KeyPair>>();

export function reuseCertificates(): void {
  swap(newId, (real) => (kind) => (kind === 'c' || kind === 'n' ? sharedId(kind) : real(kind)));
  swap(createCertificateAuthority, (real) => (clusterId, now) => {
    // A restore tells by the dates which CA has replaced which, and that may be the CA of a pair's other side.
    return nextPair('CA', now, { of: clusterId, make: (at) => real(clusterId, at) });
  });
  swap(issueCertificate, (real) => (authority, leaf, now) => {
    const request = `${certificateFingerprint(authority.certificate)} ${JSON.stringify(leaf)}`;
    return nextPair(request, now, { make: (at) => real(authority, leaf, at) });
  });
  swap(certificateExpiry, remembered);
  swap(certificateFingerprint, remembered);
  swap(isSignedBy, remembered);
  rememberParsedKeys();
}

/** How often this seed has asked for that, this time included. */
function count(what: string): number {
  const { counts } = seed();
  const times = (counts.get(what) ?? 0) + 1;
  counts.set(what, times);
  return times;
}

function sharedId(kind: string): string {
  return `${kind}-${crypto.hash('sha256', `${seed().ids} ${kind} ${count(kind)}`).slice(0, 8)}`;
}

/** A repeated request gets another pair, with a later date on the same day. */
function nextPair(
  request: string,
  nowUnixMs: number,
  { of = '', make }: { of?: string; make: (atUnixMs: number) => Promise<KeyPair> },
): Promise<KeyPair> {
  const atUnixMs = nowUnixMs - ((nowUnixMs - BEGIN_UNIX_MS) % DAY_MS) + count(request) * 1000;
  const key = `${request} ${of} ${atUnixMs}`;
  return currentRuntime().outside(() => {
    if (pairs.size > MOST_PAIRS) pairs.clear();
    const pair = pairs.get(key) ?? make(atUnixMs);
    pairs.set(key, pair);
    return pair;
  });
}

function rememberParsedKeys(): void {
  const { X509Certificate: Parsed, createPrivateKey } = crypto;
  const certificateOf = remembered((pem): X509Certificate => new Parsed(pem));
  const keyOf = remembered((pem): KeyObject => createPrivateKey(pem));
  crypto.X509Certificate = new Proxy(Parsed, {
    construct: (_, [given]) => (typeof given === 'string' ? certificateOf(given) : new Parsed(given)),
  });
  crypto.createPrivateKey = (given) => (typeof given === 'string' ? keyOf(given) : createPrivateKey(given));
}
