/**
 * A key and the certificates that it has signed belong to their CA, not to a cluster. A source and its standby have the
 * same CA, and each has it in its own folder, so that either can be destroyed. These functions keep the copies equal.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { writeDurably } from '../computer/private-files.ts';
import type { KeyPair } from './certificates.ts';
import type { ClusterTlsKeys } from './cluster-keys.ts';
import type { IntermediateIssuer } from './issuer.ts';
import { CA_KEY_PAIR_NAME, loadKeyPair } from './key-files.ts';

/** The CAs of a cluster, as far as a standby has them too. */
export interface ClusterAuthorities {
  /** Certificates as PEM, oldest first. */
  readonly trusted: readonly string[];
  /** Signs for the nodes. null: its key is not on this computer. */
  readonly signer: KeyPair | null;
  readonly issuer: IntermediateIssuer | null;
  /** The new CA of a rotation that has not passed its pause. `isHandedOut`: it signs for clients. */
  readonly next: { pair: KeyPair; issuer: IntermediateIssuer | null; isHandedOut: boolean } | null;
}

export async function authoritiesOf(keys: ClusterTlsKeys): Promise<ClusterAuthorities> {
  const { certificates, pair: signer } = await keys.authorityHere();
  const rotation = await keys.rotation.current();
  const phase = rotation?.authority ? rotation.phase : null;
  const isBeforeFinish = phase === 'trustBoth' || phase === 'handOut';
  const pair = isBeforeFinish ? await loadKeyPair([keys.rotation.nextDir], CA_KEY_PAIR_NAME) : null;
  return {
    trusted: signer && (phase === 'forgetOld' || phase === 'settle') ? [signer.certificate] : certificates,
    signer,
    issuer: await keys.issuer(),
    next: pair && { pair, issuer: await keys.issuers.last(), isHandedOut: phase === 'handOut' },
  };
}

/** Replaces a standby's CAs on this computer. It can then continue its source's rotation. Can be repeated. */
export async function takeAuthorities(
  keys: ClusterTlsKeys,
  { trusted, signer, issuer, next }: ClusterAuthorities & { readonly signer: KeyPair },
): Promise<void> {
  await keys.rotation.abandon();
  await keys.keepKey(signer);
  await writeDurably(join(keys.dir, `${CA_KEY_PAIR_NAME}.pem`), trusted.join(''));
  keys.issuers.begin(issuer);
  if (next !== null) {
    const begun = await keys.rotation.begin({ authority: next.pair, issuer: next.issuer });
    if (next.isHandedOut) await keys.rotation.advance(begun);
  }
  await keys.ensure();
  await keys.renewClients({ all: false });
}

/** Deletes the nodes' certificates on this computer, so that the present CAs sign new ones. */
export async function discardNodeCertificates(keys: ClusterTlsKeys, nodeIds: readonly string[]): Promise<void> {
  // Without the intermediate's key, the certificates that it has signed cannot be issued again.
  const uses = (await keys.issuer())?.key === null ? ['peer'] : ['peer', 'client'];
  for (const name of nodeIds.flatMap((nodeId) => uses.map((use) => `${nodeId}-${use}`)))
    for (const end of ['pem', 'key']) await rm(join(keys.dir, `${name}.${end}`), { force: true });
}

/** Gives the cluster the key of its newest CA that another cluster's folder has, and the key of its intermediate. */
export async function takeKeysFromRelatives(keys: ClusterTlsKeys): Promise<void> {
  if ((await keys.rotation.current()) !== null) return;
  for (const other of await keys.relatives()) {
    const [own, { pair }] = [await keys.authorityHere(), await other.authorityHere()];
    const ageOf = (one: KeyPair | null) => own.certificates.indexOf(one?.certificate ?? '');
    if (pair !== null && ageOf(pair) > ageOf(own.pair)) {
      await keys.keepKey(pair);
      if (other.isCopied(pair)) await keys.noteCopied(pair);
    }
    const issuer = await other.issuer();
    if (issuer?.key && (await keys.issuer())?.key === null) await keys.issuers.import(issuer, { isFirst: false });
  }
}

/** Records that another copy of this key exists, for every cluster that uses it. */
export async function noteKeyCopied(keys: ClusterTlsKeys, pair: KeyPair): Promise<void> {
  for (const one of [keys, ...(await keys.relatives([pair.certificate]))])
    if ((await one.authorityHere()).pair?.certificate === pair.certificate) await one.noteCopied(pair);
}
