/**
 * Tokens that every node accepts. A node signs them with a key that exists only in its memory, and puts the public key
 * into the log. So a login costs no write, and neither the log nor a backup holds anything that a token can be made
 * from.
 *
 * A token is `slot.issued.user.signer.signature`. The signature also covers the cluster and the user's password hash,
 * so a new password invalidates the user's tokens. A standby copies its source's signers, and so accepts its tokens.
 */
import { createPublicKey, generateKeyPairSync, type KeyObject, sign, verify } from 'node:crypto';
import { parseSigner } from '../../../kv/admin/signers.ts';
import type { Slot } from '../../../shared/contract/cluster/ballot.ts';
import { type ClientApiBackend, MAX_CALL_TIMEOUT_MS } from '../backend/backend.ts';

/** Every node accepts a token for this long after the login. */
const LIFE_MS = 24 * 3_600_000;
/** After `LIFE_MS`, a node accepts a token until its client is idle for longer than this, as etcd does. */
const IDLE_MS = 300_000;
const REMEMBERED_TOKENS = 10_000;
const TOKEN = /^(\d{1,16}\.(\d{1,16})\.([\w-]+)\.([\w-]{43}))\.([\w-]{86})$/;

/** What a verified token says. */
export interface AuthTokenClaims {
  readonly user: string;
  readonly passwordHash: string;
  readonly signer: string;
  expiresAtUnixMs: number;
}

interface SigningKey {
  readonly signer: string;
  readonly privateKey: KeyObject;
}

type TokenBackend = Pick<ClientApiBackend, 'clusterId' | 'machine' | 'propose'>;

/** The slot that its issuer had applied; 0 for a malformed token. */
function authTokenSlotOf(token: string): Slot {
  return Number.parseInt(token, 10) || 0;
}

function signedBytesOf(clusterId: string, claims: string, passwordHash: string): Buffer {
  return Buffer.from(`${clusterId} ${claims} ${passwordHash}`);
}

export class AuthTokens {
  readonly #backend: TokenBackend;
  readonly #clock: () => number;
  /** Verifying a signature takes longer than answering a request. */
  readonly #verified = new Map<string, AuthTokenClaims>();
  #key: SigningKey | null = null;
  #publishing: Promise<SigningKey> | null = null;

  constructor(backend: TokenBackend, clock: () => number) {
    this.#backend = backend;
    this.#clock = clock;
  }

  /** Rejects with NodeUnavailableError. */
  async issue(user: string, passwordHash: string): Promise<string> {
    const { signer, privateKey } = await this.#signingKey();
    const claims = [
      this.#backend.machine.appliedUpTo,
      this.#clock(),
      Buffer.from(user).toString('base64url'),
      signer,
    ].join('.');
    const signed = signedBytesOf(this.#backend.clusterId, claims, passwordHash);
    return `${claims}.${sign(null, signed, privateKey).toString('base64url')}`;
  }

  /** The token comes from a node that had applied more of the log than this one has. A former source had another log. */
  isAhead(token: string): boolean {
    if (authTokenSlotOf(token) <= this.#backend.machine.appliedUpTo) return false;
    const login = this.#verified.get(token) ?? this.#verify(token);
    return login === null || parseSigner(login.signer).issuer === undefined;
  }

  /** null: the token is not this cluster's, or has expired. Also check `isStillValid`. */
  read(token: string): AuthTokenClaims | null {
    const login = this.#verified.get(token) ?? this.#verify(token);
    const nowUnixMs = this.#clock();
    if (login === null || nowUnixMs > login.expiresAtUnixMs) return null;
    login.expiresAtUnixMs = Math.max(login.expiresAtUnixMs, nowUnixMs + IDLE_MS);
    return login;
  }

  /** False once the user is deleted, the password is changed, or authentication was disabled. */
  isStillValid({ user, passwordHash, signer }: AuthTokenClaims): boolean {
    const { auth } = this.#backend.machine.admin;
    return auth.users.get(user)?.passwordHash === passwordHash && auth.hasSigner(signer);
  }

  #verify(token: string): AuthTokenClaims | null {
    const [, claims = '', issued = '', name = '', key = '', signature = ''] = TOKEN.exec(token) ?? [];
    const { auth } = this.#backend.machine.admin;
    const user = Buffer.from(name, 'base64url').toString();
    const passwordHash = auth.users.get(user)?.passwordHash;
    const signer = auth.signerWith(key);
    if (!passwordHash || signer === undefined) return null;
    const publicKey = createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x: key } });
    const signed = signedBytesOf(parseSigner(signer).issuer ?? this.#backend.clusterId, claims, passwordHash);
    if (!verify(null, signed, publicKey, Buffer.from(signature, 'base64url'))) return null;
    const login = { user, passwordHash, signer, expiresAtUnixMs: Number(issued) + LIFE_MS };
    if (this.#verified.size >= REMEMBERED_TOKENS) this.#verified.clear();
    this.#verified.set(token, login);
    return login;
  }

  #signingKey(): Promise<SigningKey> {
    if (this.#key !== null && this.#backend.machine.admin.auth.hasSigner(this.#key.signer))
      return Promise.resolve(this.#key);
    this.#publishing ??= this.#publishKey().finally(() => (this.#publishing = null));
    return this.#publishing;
  }

  /** Always a new key: publishing a dropped key again would revive its tokens. */
  async #publishKey(): Promise<SigningKey> {
    const { publicKey, privateKey } = generateKeyPairSync('ed25519');
    const signer = publicKey.export({ format: 'der', type: 'spki' }).subarray(-32).toString('base64url');
    await this.#backend.propose({ kind: 'admin', request: { verb: 'signer add', signer } }, MAX_CALL_TIMEOUT_MS);
    this.#key = { signer, privateKey };
    return this.#key;
  }
}
