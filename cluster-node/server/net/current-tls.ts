/** Certificates that may be replaced while the node runs, and TLS servers and connections that follow them. */
import { constants, X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import tls from 'node:tls';
import type { NodeTrustStore } from '../../shared/contract/cluster/trust.ts';
import { names } from './names.ts';

/** OpenSSL's addition to a certificate (X509_CERT_AUX) that says: trusted for clients, whoever has signed it. */
const TRUSTED_FOR_CLIENTS = Buffer.from('300c300a06082b06010505070302', 'hex');

const PREFERRED_CIPHER = 'TLS_AES_128_GCM_SHA256';
/** Node's cipher suites, but with AES-128 before the slower AES-256 in TLS 1.3, as in etcd. */
const CIPHERS = tls.DEFAULT_CIPHERS.split(':')
  .toSorted((left, right) => Number(right === PREFERRED_CIPHER) - Number(left === PREFERRED_CIPHER))
  .join(':');

/** PEM texts. Read them for each connection and keep no copy, because they change when the files do. */
export interface TlsPems {
  /** One authority, or several while one replaces another. */
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  /** Only for the client port. */
  readonly trust?: NodeTrustStore | undefined;
  /** Returns a function that stops the calls. Missing: the texts never change. */
  onChange?(listener: () => void): () => void;
}

/** Spreading an instance into the options of `tls.connect` gives the current CA, certificate and key. */
export class ReloadableTlsPems implements TlsPems {
  ca: string;
  cert: string;
  key: string;
  trust: NodeTrustStore | undefined;
  readonly #listeners = new Set<() => void>();

  constructor({ ca, cert, key, trust }: TlsPems) {
    this.ca = ca;
    this.cert = cert;
    this.key = key;
    this.trust = trust;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  replace({ ca, cert, key, trust }: TlsPems): void {
    Object.assign(this, { ca, cert, key, trust });
    for (const listener of this.#listeners) listener();
  }
}

/**
 * A server that always shows the current certificate. Open connections stay when it changes, except those whose
 * authority is no longer trusted.
 */
export function createTlsServer(
  texts: TlsPems,
  options: tls.TlsOptions,
  onSocket: (socket: tls.TLSSocket) => void,
): tls.Server {
  const sockets = new Set<tls.TLSSocket>();
  const clientCas = () => texts.trust?.clientCas ?? [];
  const current = () => ({
    ...options,
    ciphers: CIPHERS,
    ca: [texts.ca, ...clientCas().map(asAnchor)],
    cert: withIssuer(texts),
    key: texts.key,
    // Disables resumption: a resumed session has no certificate chain to check for a revoked CA, and encrypting
    // tickets slows each handshake.
    secureOptions: constants.SSL_OP_NO_TICKET,
  });
  const allTrusted = () => [texts.ca, ...clientCas()].join('');
  let trusted = allTrusted();
  /** The connections that began after an authority was last withdrawn. null: none was. */
  let since: WeakSet<Socket> | null = null;
  // After a CA is withdrawn, an older connection stays only if a trusted CA signed its certificate directly. Others must
  // reconnect.
  const isWithdrawn = (socket: tls.TLSSocket) =>
    since !== null &&
    !since.has(Reflect.get(socket, '_parent')) &&
    !isSignedByAny(presentedChainOf(socket)[0], parseCertificates(trusted));
  const server = tls.createServer(current(), (socket) => {
    // A handshake that began before the change was verified against the old CAs.
    if (isWithdrawn(socket)) return void socket.destroy();
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket));
    onSocket(socket);
  });
  server.on('connection', (raw: Socket) => since?.add(raw));
  server.on('keylog', keepChain);
  texts.onChange?.(() => {
    server.setSecureContext(current());
    if (withdrawnOf(trusted, allTrusted()).length > 0) since = new WeakSet();
    trusted = allTrusted();
    for (const socket of sockets) if (isWithdrawn(socket)) socket.destroy();
  });
  return server;
}

/** Appends the issuer to a certificate without a chain. Otherwise OpenSSL would find and verify the issuer in every handshake. */
function withIssuer({ cert, ca }: TlsPems): string {
  const [leaf, ...chain] = parseCertificates(cert);
  const issuer =
    chain.length === 0 && parseCertificates(ca).find((one) => one.checkIssued(one) && isSignedByAny(leaf, [one]));
  return issuer ? `${cert}\n${issuer.toString()}` : cert;
}

const shownOn = new WeakMap<tls.TLSSocket, readonly X509Certificate[]>();

/**
 * Saves the client's chain before Node reads it at the end of the handshake: only the first reader gets it, and Node
 * closes a socket with a bad certificate before reporting it. `keylog` is the only event that exposes the socket early
 * enough.
 */
function keepChain(_secret: Buffer, socket: tls.TLSSocket): void {
  socket.prependOnceListener('secure', () => presentedChainOf(socket));
}

/** A client's certificate, and then the others that it has sent. They outlast the socket. */
export function presentedChainOf(socket: tls.TLSSocket): readonly X509Certificate[] {
  const known = shownOn.get(socket);
  if (known !== undefined) return known;
  const shown: X509Certificate[] = [];
  for (let one = socket.getPeerX509Certificate(); one !== undefined; one = one.issuerCertificate) shown.push(one);
  shownOn.set(socket, shown);
  return shown;
}

/** Connects with the current certificate. The connection stays until the server's authority is no longer trusted. */
export function connectTls(texts: TlsPems, options: tls.ConnectionOptions): tls.TLSSocket {
  const { ca, cert, key } = texts;
  const socket = tls.connect({ ...options, ca, cert, key, lookup: names.lookup });
  socket.once('secureConnect', () => {
    const shown = socket.getPeerX509Certificate();
    const judge = () => {
      if (texts.ca !== ca && isSignedByAny(shown, withdrawnOf(ca, texts.ca)))
        socket.destroy(new Error('its CA is no longer trusted'));
    };
    const stopListening = texts.onChange?.(judge);
    socket.once('close', () => stopListening?.());
    // The authorities may have changed during the handshake.
    judge();
  });
  return socket;
}

/** Lets a chain end at an intermediate, so that its root and its siblings stay untrusted. */
function asAnchor(certificate: string): string {
  const der = Buffer.concat([new X509Certificate(certificate).raw, TRUSTED_FOR_CLIENTS]);
  const lines = der.toString('base64').replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`;
}

function withdrawnOf(before: string, now: string): X509Certificate[] {
  const kept = parseCertificates(now);
  return parseCertificates(before).filter((old) => !kept.some((one) => one.publicKey.equals(old.publicKey)));
}

/** True if one of the given CAs has signed the certificate directly. */
export function isSignedByAny(shown: X509Certificate | undefined, authorities: readonly X509Certificate[]): boolean {
  return shown !== undefined && authorities.some(({ publicKey }) => shown.verify(publicKey));
}

/** Throws if a certificate cannot be parsed. */
export function parseCertificates(pem: string): X509Certificate[] {
  const texts = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return texts.map((text) => new X509Certificate(text));
}
