/**
 * A cluster's keys on the engine's computer, in `clusters/<clusterId>/` of the state folder (folders 0700, files
 * 0600). They are created once, so that later plans put the same certificates on the hosts. During a replacement
 * (`key-rotation.ts`), the phase decides which files are used. Without this folder, no node can be added and no
 * client can get access. So destroying a cluster deletes it last.
 */
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { CONSOLE_USER } from '../../../cluster-node/contract/console-user.ts';
import { FailureError } from '../failures/failure.ts';
import type { StoredMember } from '../store/records.ts';
import {
  certificatesIn,
  clientApiLeaf,
  createAuthority,
  firstCertificate,
  isIssuedFor,
  issue,
  type KeyPair,
  type LeafRequest,
  operatorLeaf,
  peerLeaf,
  userLeaf,
} from './certificates.ts';
import { loadCertificate, loadKey, loadPair, savePair } from './key-files.ts';
import { KeyRotation, type Rotation } from './key-rotation.ts';

export interface NodeKeys {
  /** Authorities that the node trusts: one certificate, or two while the authority is being replaced. */
  readonly authority: string;
  readonly peer: KeyPair;
  readonly client: KeyPair;
}

/** The parts of a cluster's authority that this console has. */
export interface AuthorityHere {
  /** Certificates as PEM. Empty: no authority was created or adopted yet. */
  readonly certificates: readonly string[];
  /** null: this console cannot sign certificates. */
  readonly pair: KeyPair | null;
}

/** Paths of the files for etcd clients. */
export interface AccessFiles {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** PEM texts with which the console calls the client API. */
export interface ConsoleTls {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

const AUTHORITY = 'ca';

export class ClusterKeys {
  readonly #dir: string;
  readonly #clusterId: string;
  readonly #clock: () => number;
  readonly rotation: KeyRotation;

  constructor(options: { clustersDir: string; clusterId: string; clock: () => number }) {
    this.#dir = join(options.clustersDir, options.clusterId);
    this.#clusterId = options.clusterId;
    this.#clock = options.clock;
    this.rotation = new KeyRotation({ dir: this.#dir, clusterId: options.clusterId, clock: options.clock });
  }

  /** Creates the authority and the operator's certificate if they are missing. */
  async ensure(): Promise<void> {
    const authority = await this.#authority();
    if ((await loadPair([this.#dir], 'operator')) === null)
      await savePair(this.#dir, 'operator', await issue(authority, operatorLeaf(), this.#clock()));
  }

  /** The node's certificates. Created on first use, and again if the node's address has changed. */
  async ofNode(member: StoredMember): Promise<NodeKeys> {
    const standing = await this.#standing();
    const authority = await this.#authority();
    const leaf = async (name: string, request: LeafRequest) => {
      const found = await loadPair(standing.leaves, name);
      if (found !== null && isIssuedFor(found.certificate, member.address)) return found;
      const folder = found === null ? standing.home : (standing.leaves[0] ?? standing.home);
      return savePair(folder, name, await issue(authority, request, this.#clock()));
    };
    const [peer, client] = await Promise.all([
      leaf(`${member.nodeId}-peer`, peerLeaf(member.nodeId, member.address)),
      leaf(`${member.nodeId}-client`, clientApiLeaf(member.nodeId, member.address)),
    ]);
    return { authority: await this.#trusted(standing, authority.certificate), peer, client };
  }

  /** The node's certificates, if all exist and are valid for its present address. Otherwise null. Creates nothing. */
  async known(member: StoredMember): Promise<NodeKeys | null> {
    const standing = await this.#standing();
    const [authority, peer, client] = await Promise.all([
      loadCertificate(standing.authorities, AUTHORITY),
      loadPair(standing.leaves, `${member.nodeId}-peer`),
      loadPair(standing.leaves, `${member.nodeId}-client`),
    ]);
    if (!authority || !peer || !client) return null;
    const isRight = [peer, client].every(({ certificate }) => isIssuedFor(certificate, member.address));
    return isRight ? { authority: await this.#trusted(standing, authority), peer, client } : null;
  }

  /**
   * The authority on this computer. Creates nothing. During a replacement, both certificates are trusted, and the
   * phase decides which one signs.
   */
  async authorityHere(): Promise<AuthorityHere> {
    const { authorities } = await this.#standing();
    const folders = [...authorities, this.#dir, this.rotation.nextDir];
    const texts = await Promise.all(folders.map((folder) => loadCertificate([folder], AUTHORITY)));
    const certificates = [...new Set(texts.flatMap((text) => (text === null ? [] : certificatesIn(text))))];
    const [certificate] = certificates;
    const key = await loadKey(authorities, AUTHORITY);
    return { certificates, pair: certificate === undefined || key === null ? null : { certificate, key } };
  }

  access(): AccessFiles {
    return { ca: this.#file('ca.pem'), cert: this.#file('operator.pem'), key: this.#file('operator.key') };
  }

  /**
   * The console's certificate, which has root's rights. It is issued for each use and never stored, so nobody hands it
   * to a client by mistake. Throws FailureError `noAuthorityKey`.
   */
  async consoleTls(): Promise<ConsoleTls> {
    const ca = await readFile(this.access().ca, 'utf8');
    const { certificate, key } = await issue(await this.#authority(), userLeaf(CONSOLE_USER), this.#clock());
    return { ca, cert: certificate, key };
  }

  /** Issues a new certificate for a user, in place of the user's last one. Throws FailureError `noAuthorityKey`. */
  async issueFor(user: string): Promise<AccessFiles> {
    const folder = this.#file('users');
    await savePair(folder, user, await issue(await this.#authority(), userLeaf(user), this.#clock()));
    return { ...this.access(), cert: join(folder, `${user}.pem`), key: join(folder, `${user}.key`) };
  }

  async remove(): Promise<void> {
    await rm(this.#dir, { recursive: true, force: true });
  }

  #file(name: string): string {
    return join(this.#dir, name);
  }

  /** Creates an authority only if there is none at all. An adopted cluster has one, whose key may be missing here. */
  async #authority(): Promise<KeyPair> {
    const { certificates, pair } = await this.authorityHere();
    if (pair === null && certificates.length > 0) throw noAuthorityKey(this.#clusterId);
    const made = pair ?? (await savePair(this.#dir, AUTHORITY, await createAuthority(this.#clusterId, this.#clock())));
    return { ...made, certificate: firstCertificate(made.certificate) };
  }

  /** `signing`: the certificate of the authority that signs. */
  async #trusted({ trusts }: Standing, signing: string): Promise<string> {
    if (trusts === 'signing') return firstCertificate(signing);
    const both = [this.#dir, this.rotation.nextDir].map((folder) => loadCertificate([folder], AUTHORITY));
    return (await Promise.all(both)).map((text) => firstCertificate(text ?? '')).join('');
  }

  async #standing(): Promise<Standing> {
    return standingIn(await this.rotation.current(), { dir: this.#dir, next: this.rotation.nextDir });
  }
}

/** Which files are used in the current phase. */
interface Standing {
  /** Folders to search for the nodes' certificates, in this order. New ones are written to `home`. */
  readonly leaves: readonly string[];
  readonly home: string;
  /** The same for the signing authority. */
  readonly authorities: readonly string[];
  readonly trusts: 'signing' | 'both';
}

function standingIn(rotation: Rotation | null, { dir, next }: { dir: string; next: string }): Standing {
  const trusts = rotation?.authority === true && rotation.phase !== 'settle' ? 'both' : 'signing';
  switch (rotation?.phase) {
    case undefined:
    case 'trustBoth':
    case 'handOut':
      return { leaves: [dir], home: dir, authorities: [dir], trusts };
    case 'renew':
    case 'forgetOld': {
      const authorities = rotation?.authority ? [next] : [dir];
      return { leaves: [next], home: next, authorities, trusts: rotation?.phase === 'renew' ? trusts : 'signing' };
    }
    case 'settle':
      return { leaves: [next, dir], home: dir, authorities: [next, dir], trusts };
  }
}

/** The failure of everything that needs the authority's key if this console does not have it. */
export function noAuthorityKey(cluster: string): FailureError {
  return new FailureError({
    kind: 'noAuthorityKey',
    message: `This console took ${cluster} over without the key of its authority: it can watch it, restart and stop nodes, move leadership and take it down, but not change what its nodes run, add nodes or let clients in.`,
    nextStep: 'Export the keys on the console that has them. Then import that file here.',
    remedies: [{ kind: 'exportKeys', cluster }, { kind: 'importKeys' }],
  });
}
