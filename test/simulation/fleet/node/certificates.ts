/** The certificates that a simulated node uses. They are real ones, and what TLS would check of them is checked here. */
import { createHash, createPrivateKey, type X509Certificate } from 'node:crypto';
import { posix } from 'node:path';
import type { LoadedCertificates } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import {
  isCertificateRevoked,
  EMPTY_TRUST_STORE,
  type NodeTrustStore,
  nodeTrustStoreSchema,
  TRUST_STORE_FILE,
} from '../../../../cluster-node/shared/contract/cluster/trust.ts';
import { parseCertificates } from '../../../../cluster-node/server/net/current-tls.ts';
import { CertificateError, KeyUnreadableError } from '../../../../cluster-node/server/startup/node-certificates.ts';
import type { Installed } from './data-folder.ts';
import { textAt } from './machine.ts';

export interface Tls {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export interface Certificates {
  readonly peer: Tls;
  readonly client: Tls | null;
  readonly trust: NodeTrustStore;
  readonly loaded: LoadedCertificates;
  /** The texts of all files, to notice a change. */
  readonly texts: readonly string[];
}

const REMEMBERED = 2000;

/** Parsing and verifying take longer than a virtual minute, and depend on the texts alone. */
export function remembered<Value>(compute: (first: string, second: string) => Value) {
  const known = new Map<string, Map<string, Value>>();
  return (first: string, second = ''): Value => {
    if (known.size > REMEMBERED) known.clear();
    const values = known.get(first) ?? new Map<string, Value>();
    if (!values.has(second)) known.set(first, values.set(second, compute(first, second)));
    return values.get(second) as Value;
  };
}

const parsed = remembered((pem): X509Certificate[] => parseCertificates(pem));
const hasKey = remembered((cert, key) => parsed(cert)[0]?.checkPrivateKey(createPrivateKey(key)) ?? false);

/** When the certificate or its authority ends. null: none of the authorities has signed it or its chain. */
const endOf = remembered((cert, ca): number | null => {
  const chain = parsed(cert);
  const signer = parsed(ca).find((authority) =>
    chain.some((one) => one.checkIssued(authority) && one.verify(authority.publicKey)),
  );
  return signer ? Math.min(...[...chain, signer].map(({ validToDate }) => validToDate.getTime())) : null;
});

/** The code of the error with which TLS refuses the certificate. null: it is accepted. */
export function tlsErrorOf(cert: string, ca: string): string | null {
  const endUnixMs = endOf(cert, ca);
  if (endUnixMs === null) return 'UNABLE_TO_VERIFY_LEAF_SIGNATURE';
  return endUnixMs < Date.now() ? 'CERT_HAS_EXPIRED' : null;
}

/** Likewise for both ends of a connection to a node's client port at `address`. */
export function clientTlsErrorOf(node: Certificates, caller: Tls, address: string): string | null {
  const { client } = node;
  if (client === null) return null;
  const [own] = parsed(client.cert);
  const isNamed = /^[\d.]+$|:/.test(address) ? own?.checkIP(address) : own?.checkHost(address);
  if (!isNamed) return 'ERR_TLS_CERT_ALTNAME_INVALID';
  return tlsErrorOf(client.cert, caller.ca) ?? (isAdmitted(node, caller) ? null : 'ERR_SSL_TLSV1_ALERT_UNKNOWN_CA');
}

/** Whether the node accepts the caller's certificate. */
export function isAdmitted({ client, trust }: Certificates, { cert }: Tls): boolean {
  const [shown] = parsed(cert);
  const isTrusted = [client?.ca ?? '', ...trust.clientCas].some((ca) => tlsErrorOf(cert, ca) === null);
  return isTrusted && !(shown && isCertificateRevoked(trust.revoked, shown));
}

export function commonNameOf({ cert }: Tls): string {
  return /^CN=(.*)$/m.exec(parsed(cert)[0]?.subject ?? '')?.[1] ?? '';
}

/** Returns `before` if no file has changed. Throws CertificateError. */
export function readCertificates({ files, config, at }: Installed, before?: Certificates): Certificates {
  const read = (path: string) => {
    const text = textAt(files, at(path));
    if (text === null) throw new KeyUnreadableError(`${at(path)} cannot be read`);
    return text;
  };
  const { ca, peerCert, peerKey, client: named } = config.tls;
  const peer = { ca: read(ca), cert: read(peerCert), key: read(peerKey) };
  const client = named && { ca: read(named.ca), cert: read(named.cert), key: read(named.key) };
  const trustText = (named && textAt(files, at(`${posix.dirname(named.ca)}/${TRUST_STORE_FILE}`))) ?? '';
  const texts = [...Object.values(peer), ...Object.values(client ?? {}), trustText];
  if (before?.texts.every((text, index) => text === texts[index])) return before;
  for (const { cert, key } of [peer, client ?? peer])
    if (!hasKey(cert, key)) throw new CertificateError(`a key of ${config.nodeId} is not that of its certificate`);
  if (before && endOf(peer.cert, peer.ca) === null)
    throw new CertificateError(`no CA in ${at(ca)} has signed ${at(peerCert)}`);
  const trust = trustText === '' ? EMPTY_TRUST_STORE : nodeTrustStoreSchema.parse(JSON.parse(trustText));
  const ends = [peer, client ?? peer].map(
    (one) => endOf(one.cert, one.ca) ?? parsed(one.cert)[0]?.validToDate.getTime() ?? 0,
  );
  const loaded = {
    digest: createHash('sha256')
      .update(`${peer.ca}${peer.cert}${client?.cert ?? ''}${trustText}`)
      .digest('hex'),
    expireAtUnixMs: Math.min(...ends),
    trustsSinceUnixMs: Math.min(...parsed(peer.ca).map(({ validFromDate }) => validFromDate.getTime())),
    revoked: trust.revoked.length,
  };
  return { peer, client, trust, loaded, texts };
}
