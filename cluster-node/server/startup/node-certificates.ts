/**
 * The certificates that a node uses now. It checks their files once a second and takes a changed set as soon as it is
 * usable, so replacing certificates needs no restart and no quorum.
 */
import { createHash, createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';
import type { LoadedCertificates } from '../../shared/contract/calls/sample.ts';
import { hostNamesIn, LOOPBACK_NAMES } from '../../shared/contract/cluster/host-names.ts';
import {
  EMPTY_TRUST_STORE,
  isCertificateRevoked,
  type NodeTrustStore,
  nodeTrustStoreSchema,
  type RevokedCertificate,
} from '../../shared/contract/cluster/trust.ts';
import { parseCertificates, ReloadableTlsPems, type TlsPems } from '../net/current-tls.ts';

/** The files are replaced one by one, so for a moment a key does not match its certificate. */
const FAILED_POLLS_TOLERATED = 2;
/** File timestamps are coarse, so a file modified this recently may change again without its timestamp changing. */
const YOUNG_MS = 3000;

export interface PemFile {
  readonly path: string;
  /** For messages: the configuration's path, the field, and the file that it names. */
  readonly where: string;
}
export type NodeTlsFiles = Readonly<Record<'ca' | 'cert' | 'key', PemFile>>;

interface Both<T> {
  readonly peer: T;
  readonly client: T | null;
}

interface Files extends Both<NodeTlsFiles> {
  /** This file is optional. */
  readonly trust?: PemFile | null;
}

type Found = ReadonlyMap<string, string>;

/** The message says which file is wrong. */
export class CertificateError extends Error {
  override readonly name = 'CertificateError';
}

/** Unlike an invalid file, this error is transient: it ends when permissions change or a disk is mounted. */
export class KeyUnreadableError extends CertificateError {}

export interface CertificateListener {
  /** The files are in use. `isNew`: they differ from the previous files. */
  readonly onUsable: (isNew: boolean) => void;
  /** The files are unusable, so the node keeps its current certificates. */
  readonly onUnusable: (reason: string) => void;
}

export class NodeCertificates {
  readonly peer: ReloadableTlsPems;
  /** null: clients speak plain HTTP/2. */
  readonly client: ReloadableTlsPems | null;
  readonly #files: Files;
  #loaded: Omit<LoadedCertificates, 'revoked'>;
  #texts: Found;
  #revoked: readonly RevokedCertificate[];
  #failedPolls = 0;
  /** Identifies the files that were last found usable. */
  #identity: string | null = null;

  /** Throws CertificateError. */
  constructor(files: Files) {
    this.#files = files;
    this.#texts = new Map(filesOf(files).map((file) => [file.path, readNow(file, files)]));
    const texts = checked(files, this.#texts);
    this.peer = new ReloadableTlsPems(texts.peer);
    this.client = texts.client && new ReloadableTlsPems(texts.client);
    this.#loaded = describe(texts, trustTextIn(files, this.#texts));
    this.#revoked = texts.client?.trust?.revoked ?? [];
  }

  get loaded(): LoadedCertificates {
    return { ...this.#loaded, revoked: this.#revoked.length };
  }

  /** The revocations from the node's file and from its peers. The list never shrinks. */
  get revoked(): readonly RevokedCertificate[] {
    return this.#revoked;
  }

  /** Refuses these certificates too from now on. True if any of them is newly revoked. */
  revoke(more: readonly RevokedCertificate[]): boolean {
    const isNew = this.#note(more);
    if (isNew && this.client !== null) this.#useForClients(this.client);
    return isNew;
  }

  /** Reads and uses the files if they have changed. */
  async poll({ onUsable, onUnusable }: CertificateListener): Promise<void> {
    const identity = await identityOf(this.#files);
    if (identity !== null && identity === this.#identity) return onUsable(false);
    this.#identity = null;
    try {
      const found = new Map<string, string>();
      for (const file of filesOf(this.#files))
        if (!found.has(file.path)) found.set(file.path, await readLater(file, this.#files));
      const isNew = [...found].some(([path, text]) => this.#texts.get(path) !== text);
      if (isNew) this.#use(found);
      this.#failedPolls = 0;
      this.#identity = identity;
      onUsable(isNew);
    } catch (error) {
      // Running out of file descriptors does not mean that the files are unusable.
      const { code } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException;
      if (code === 'EMFILE' || code === 'ENFILE') return;
      if (++this.#failedPolls > FAILED_POLLS_TOLERATED) onUnusable((error as Error).message);
    }
  }

  #use(found: Found): void {
    const texts = checked(this.#files, found);
    const { ca, cert } = this.#files.peer;
    // If no trusted CA has signed the node's own certificate, the node would refuse its peers, or they would refuse it.
    if (!isSignedByOne(texts.peer)) throw new CertificateError(`no CA in ${ca.where} has signed ${cert.where}`);
    this.#texts = found;
    this.#loaded = describe(texts, trustTextIn(this.#files, found));
    this.peer.replace(texts.peer);
    this.#note(texts.client?.trust?.revoked ?? []);
    if (texts.client !== null) this.#useForClients(texts.client);
  }

  #note(more: readonly RevokedCertificate[]): boolean {
    const known = Map.groupBy(this.#revoked, ({ serial }) => serial);
    const added = more.filter(
      ({ serial, issuer }) => !isCertificateRevoked(known.get(serial) ?? [], { serialNumber: serial, issuer }),
    );
    this.#revoked = [...this.#revoked, ...added];
    return added.length > 0;
  }

  #useForClients({ ca, cert, key, trust = EMPTY_TRUST_STORE }: TlsPems): void {
    this.client?.replace({ ca, cert, key, trust: { ...trust, revoked: [...this.#revoked] } });
  }
}

/** A value that changes with any of the files, at a quarter of the cost of reading them. null: they must be read. */
async function identityOf(files: Files): Promise<string | null> {
  let identity = '';
  for (const path of new Set(filesOf(files).map((file) => file.path))) {
    const found = await stat(path).catch(() => null);
    if (found !== null && Date.now() - found.ctimeMs < YOUNG_MS) return null;
    identity += `${found?.ino}/${found?.ctimeMs}/${found?.size} `;
  }
  return identity;
}

function filesOf({ peer, client, trust }: Files): PemFile[] {
  return [...Object.values(peer), ...Object.values(client ?? {}), ...(trust ? [trust] : [])];
}

function checked(files: Files, found: Found): Both<TlsPems> {
  const { peer, client } = files;
  return { peer: tlsOf(peer, found), client: client && { ...tlsOf(client, found), trust: trustIn(files, found) } };
}

function trustTextIn({ trust }: Files, found: Found): string {
  return (trust && found.get(trust.path)) ?? '';
}

function trustIn(files: Files, found: Found): NodeTrustStore {
  const text = trustTextIn(files, found);
  if (text === '') return EMPTY_TRUST_STORE;
  try {
    const trust = nodeTrustStoreSchema.parse(JSON.parse(text));
    for (const one of [...trust.roots, ...trust.clientCas]) void new X509Certificate(one);
    return trust;
  } catch (cause) {
    throw new CertificateError(`${files.trust?.where} is damaged: ${(cause as Error).message}`, { cause });
  }
}

/** Returns the PEM texts after checking that TLS accepts them, because TLS itself would not say which file is wrong. */
function tlsOf(files: NodeTlsFiles, found: Found): TlsPems {
  const [ca = '', cert = '', key = ''] = [files.ca, files.cert, files.key].map(({ path }) => found.get(path));
  parse(files.ca, 'certificate', () => [new X509Certificate(ca), parseCertificates(ca)]);
  const certificate = parse(files.cert, 'certificate', () => new X509Certificate(cert));
  const privateKey = parse(files.key, 'private key', () => createPrivateKey(key));
  if (!certificate.checkPrivateKey(privateKey))
    throw new CertificateError(`${files.key.where} is not the key of the certificate in ${files.cert.where}`);
  parse(files.cert, 'usable certificate', () => createSecureContext({ ca, cert, key }));
  return { ca, cert, key };
}

function describe({ peer, client }: Both<TlsPems>, trustText: string) {
  const digest = createHash('sha256').update(`${peer.ca}${peer.cert}${client?.cert ?? ''}${trustText}`);
  const [, ...names] = hostNamesIn(client ? new X509Certificate(client.cert) : undefined);
  return {
    otherNames: names.filter((name) => !LOOPBACK_NAMES.includes(name)),
    digest: digest.digest('hex'),
    expireAtUnixMs: Math.min(endOf(peer), endOf(client ?? peer)),
    trustsSinceUnixMs: Math.min(...parseCertificates(peer.ca).map(({ validFromDate }) => validFromDate.getTime())),
  };
}

function isSignedByOne({ ca, cert }: TlsPems): boolean {
  return parseCertificates(cert).some((one) => parseCertificates(ca).some(({ publicKey }) => one.verify(publicKey)));
}

/** A certificate becomes unusable when either it or its signing CA expires. */
function endOf({ ca, cert }: TlsPems): number {
  const certificate = new X509Certificate(cert);
  const signers = parseCertificates(ca).filter((authority) => certificate.verify(authority.publicKey));
  return Math.min(...[certificate, ...signers].map(({ validToDate }) => validToDate.getTime()));
}

function parse<T>({ where }: PemFile, what: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new CertificateError(`${where} is not a ${what} in PEM format: ${(cause as Error).message}`, { cause });
  }
}

function readNow(file: PemFile, files: Files): string {
  try {
    return readFileSync(file.path, 'utf8');
  } catch (cause) {
    return unreadable(file, files, cause);
  }
}

function readLater(file: PemFile, files: Files): Promise<string> {
  return readFile(file.path, 'utf8').catch((cause: unknown) => unreadable(file, files, cause));
}

function unreadable(file: PemFile, { trust }: Files, cause: unknown): string {
  if (file === trust && (cause as NodeJS.ErrnoException).code === 'ENOENT') return '';
  throw new KeyUnreadableError(`${file.where} cannot be read: ${(cause as Error).message}`, { cause });
}
