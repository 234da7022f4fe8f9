/**
 * A cluster's keys on the engine's computer, in `clusters/<clusterId>/` of the state folder (folders 0700, files
 * 0600). They are created once, so that later plans put the same certificates on the hosts. During a replacement
 * (`key-rotation.ts`), the phase decides which files are used. Without this folder, no node can be added and no
 * client can get access. So destroying a cluster deletes it last.
 *
 * `ca.pem` has all authorities that the nodes trust, here and on the hosts in the order in which they were brought in.
 * `ca.key` belongs to one of them, or is missing after an adoption.
 */
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isMajority } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { CONSOLE_USER } from '../../../../cluster-node/shared/contract/clients/console-user.ts';
import type { RevokedCertificate } from '../../../../cluster-node/shared/contract/cluster/trust.ts';
import { writeDurably } from '../computer/private-files.ts';
import { FailureError } from '../failures/failure.ts';
import type { StoredCluster, StoredMember } from '../store/records.ts';
import {
  createCertificateAuthority,
  issueCertificate,
  type KeyPair,
  operatorLeafRequest,
  userLeafRequest,
} from './certificates.ts';
import {
  keepClientCertificates,
  listClientCertificates,
  OPERATOR_KEY_PAIR_NAME,
  renewClientCertificates,
  replaceClientKeyPair,
  USER_CERTIFICATES_FOLDER,
} from './client-files.ts';
import { ClusterIssuers } from './cluster-issuers.ts';
import type { IntermediateIssuer } from './issuer.ts';
import type { CaStore } from './ca-store.ts';
import {
  CA_KEY_PAIR_NAME,
  loadCaCertificates,
  loadPrivateKey,
  loadKeyPair,
  keyPairNamesIn,
  saveKeyPair,
} from './key-files.ts';
import { updateTlsKeyMetadata, readTlsKeyMetadata } from './key-notes.ts';
import { canRevertRotation, KeyRotation, type CaRotation } from './key-rotation.ts';
import { activeTlsSans } from '../store/pure/pending-settings.ts';
import type { KeyRotationFacts } from './next-round.ts';
import {
  ensureNodeTlsKeys,
  loadNodeTlsKeys,
  type NodeTlsKeys,
  type NodeTlsKeysDeps,
  type CertificateRenewalPolicy,
  type ActiveKeyFolders,
  activeKeyFolders,
  representativeNodeCertificate,
} from './node-keys.ts';
import { isMatchingKeyPair, isSignedBy, isValidAt } from './validity.ts';

/** The parts of a cluster's authority that this console has. */
export interface LocalCertificateAuthority {
  /** Certificates as PEM. Empty: no authority was created or adopted yet. */
  readonly certificates: readonly string[];
  /** null: this console cannot sign certificates. */
  readonly pair: KeyPair | null;
  /** Another console has introduced a newer CA. A certificate rotation then treats this console's key as lost. */
  readonly isSuperseded: boolean;
}

/** Paths of the files for etcd clients. */
export interface ClientTlsFiles {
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

interface ClusterKeysOptions {
  readonly clustersDir: string;
  readonly clusterId: string;
  readonly clock: () => number;
  /** The cluster's current desired state. */
  readonly stored?: () => Pick<StoredCluster, 'name' | 'lifecycle' | 'settings' | 'lastApplied' | 'trust'> | null;
  readonly cas?: CaStore;
}

export class ClusterTlsKeys {
  readonly dir: string;
  readonly rotation: KeyRotation;
  readonly issuers: ClusterIssuers;
  readonly #options: ClusterKeysOptions;
  readonly #clusterId: string;
  readonly #clock: () => number;
  readonly #stored: NonNullable<ClusterKeysOptions['stored']>;

  constructor(options: ClusterKeysOptions) {
    this.dir = join(options.clustersDir, options.clusterId);
    this.#options = options;
    this.#clusterId = options.clusterId;
    this.#clock = options.clock;
    this.#stored = options.stored ?? (() => null);
    this.rotation = new KeyRotation({ dir: this.dir, clock: options.clock });
    this.issuers = new ClusterIssuers({ dir: this.dir, rotation: this.rotation, cas: options.cas });
  }

  /** Creates the authority and the operator's certificate if they are missing. */
  async ensure(): Promise<void> {
    const authority = await this.clientsAuthority();
    if ((await loadKeyPair([this.dir], OPERATOR_KEY_PAIR_NAME)) === null)
      await saveKeyPair(
        this.dir,
        OPERATOR_KEY_PAIR_NAME,
        await issueCertificate(authority, operatorLeafRequest(), this.#clock()),
      );
    await this.issuers.share();
  }

  /**
   * The node's certificates. Created on first use, and again if they do not fit its names or the trusted authorities.
   * `renews` is only for callers that have checked this computer's clock. Throws FailureError `caCannotSign`.
   */
  async ofNode(member: StoredMember, renews: CertificateRenewalPolicy = 'none'): Promise<NodeTlsKeys> {
    const authority = await this.#authority();
    return ensureNodeTlsKeys(await this.#nodeParts(), member, { authority, renews, nowUnixMs: this.#clock() });
  }

  /** The node's certificates, if all exist and fit these further names. Otherwise null. Creates nothing. */
  async known(
    member: StoredMember,
    tlsSans: readonly string[] = this.#stored()?.settings?.tlsSans ?? [],
  ): Promise<NodeTlsKeys | null> {
    return loadNodeTlsKeys({ ...(await this.#nodeParts()), tlsSans }, member);
  }

  /** The intermediate that signs for the nodes in this phase. null: the authority itself does. */
  async issuer(): Promise<IntermediateIssuer | null> {
    return this.issuers.of((await this.#standing()).authorities[0]);
  }

  /**
   * The authority on this computer. Creates nothing. During a replacement, both certificates are trusted, and the
   * phase decides which one signs.
   */
  async authorityHere(): Promise<LocalCertificateAuthority> {
    const { authorities } = await this.#standing();
    const certificates = await loadCaCertificates([...authorities, this.dir, this.rotation.nextDir]);
    const pair = pairAmong(certificates, await loadPrivateKey(authorities, CA_KEY_PAIR_NAME));
    if (pair === null || (await this.rotation.current())?.authority) return { certificates, pair, isSuperseded: false };
    return { certificates, pair, isSuperseded: pair.certificate !== (await loadCaCertificates([this.dir])).at(-1) };
  }

  /** The CA that signs for clients: a new CA, once the nodes trust it. Throws FailureError `noAuthorityKey`. */
  async clientsAuthority(): Promise<KeyPair> {
    const isHandedOut = (await this.rotation.current())?.phase === 'handOut';
    return (isHandedOut ? await loadKeyPair([this.rotation.nextDir], CA_KEY_PAIR_NAME) : null) ?? this.#authority();
  }

  /** The facts by which a replacement of these members' certificates decides what to do. */
  async condition(members: readonly StoredMember[]): Promise<KeyRotationFacts> {
    const isValid = (certificate: string) => isValidAt(certificate, this.#clock());
    const here = await this.authorityHere();
    const pair = here.isSuperseded ? null : here.pair;
    const trusted = await loadCaCertificates([this.dir]);
    const rotation = await this.rotation.current();
    const former = rotation?.authority ? [] : trusted.filter((one) => one !== pair?.certificate);
    const leaves = await Promise.all(
      members.map(({ nodeId }) => representativeNodeCertificate(this.dir, nodeId, this.#clock())),
    );
    const worksUnder = (authorities: readonly string[]) => (leaf: string | null) =>
      leaf !== null && isValid(leaf) && authorities.some((one) => isValid(one) && isSignedBy(leaf, one));
    const expired = leaves.filter((leaf) => leaf !== null && !worksUnder(trusted)(leaf));
    const [next] = await loadCaCertificates([this.rotation.nextDir]);
    const use = leaves.some(worksUnder(former)) ? 'shown' : former.some(isValid) ? 'trusted' : 'expired';
    return {
      hasKey: pair !== null,
      validAuthority: pair !== null && isValid(pair.certificate) ? pair.certificate : null,
      rotation: next === undefined || isValid(next) ? rotation : null,
      former: former.length === 0 ? 'none' : use,
      isExpired: !isMajority(members.length - expired.length, members.length),
    };
  }

  /** `authority`: the only CA that is trusted afterwards, a `new` CA or this console's `own`. null: no CA change. */
  async beginRotation(order: {
    authority: 'new' | 'own' | null;
    issuer?: IntermediateIssuer | null | undefined;
  }): Promise<CaRotation> {
    const { authority } = order;
    const pair =
      authority === 'new' ? await createCertificateAuthority(this.#clusterId, this.#clock()) : await this.#authority();
    return this.rotation.begin({ ...order, authority: authority === null ? null : pair });
  }

  /**
   * Ends a rotation on this computer, so that a plan shows what the hosts lack. Reverts to the old CA if possible, and
   * otherwise keeps the issued certificates. In both cases the clients' files match afterwards. Can be repeated.
   * `beforeCaDropped` runs while the CA that stays signs, and the other one is still trusted.
   */
  async giveUpRotation(nodeIds: readonly string[], beforeCaDropped?: () => Promise<void>): Promise<void> {
    const { rotation } = this;
    const begun = await rotation.current();
    if (begun === null) return;
    const old = pairAmong(await loadCaCertificates([this.dir]), await loadPrivateKey([this.dir], CA_KEY_PAIR_NAME));
    const isOldValid = old !== null && isValidAt(old.certificate, this.#clock());
    if (canRevertRotation(begun, { issued: await keyPairNamesIn(rotation.nextDir), isOldValid })) {
      await rotation.stepBack(begun);
      await this.renewClients({ all: false });
      // After a lost key, the CA that was meant to replace all others is this console's own CA.
      const dropped = (await loadCaCertificates([rotation.nextDir])).find((one) => one !== old?.certificate);
      if (dropped !== undefined) await beforeCaDropped?.();
      const kept = (await loadCaCertificates([this.dir])).filter((one) => one !== dropped);
      await writeDurably(this.#file('ca.pem'), kept.join(''));
      await rotation.abandon();
      return this.issuers.share();
    }
    await rotation.skipToEnd(begun);
    if (begun.authority) {
      await this.renewClients({ all: false });
      await beforeCaDropped?.();
    }
    await rotation.settle(nodeIds);
    await this.issuers.share();
  }

  /** For a lost key: creates an authority that is trusted beside the present ones. */
  async addOwnAuthority(): Promise<void> {
    await this.rotation.abandon();
    await this.keepKey(await createCertificateAuthority(this.#clusterId, this.#clock()));
  }

  /** Makes this CA the signer. Writes the key first, because a key without its certificate safely counts as missing. */
  async keepKey({ certificate, key }: KeyPair): Promise<void> {
    const trusted = new Set([...(await loadCaCertificates([this.dir])), certificate]);
    await writeDurably(this.#file('ca.key'), key);
    await writeDurably(this.#file('ca.pem'), [...trusted].join(''));
    await this.issuers.share();
  }

  /** See `renewClientCertificates`. */
  async renewClients({ all }: { all: boolean }): Promise<string[]> {
    return renewClientCertificates(this.dir, {
      authority: await this.clientsAuthority(),
      nowUnixMs: this.#clock(),
      all,
    });
  }

  isCopied({ certificate }: KeyPair): boolean {
    return readTlsKeyMetadata(this.dir).copied === certificate;
  }

  /** Records that another copy of this CA's key exists. */
  noteCopied({ certificate }: KeyPair): Promise<void> {
    return updateTlsKeyMetadata(this.dir, { copied: certificate });
  }

  /** Records that exactly these nodes lack their current certificates. */
  noteLeftOut(nodeIds: readonly string[]): Promise<void> {
    return updateTlsKeyMetadata(this.dir, { leftOut: [...nodeIds] });
  }

  /** Records that these nodes have their current certificates. */
  noteInstalled(nodeIds: readonly string[]): Promise<void> {
    return this.noteLeftOut(readTlsKeyMetadata(this.dir).leftOut.filter((nodeId) => !nodeIds.includes(nodeId)));
  }

  access(): ClientTlsFiles {
    return { ca: this.issuers.fileForClients, cert: this.#file('operator.pem'), key: this.#file('operator.key') };
  }

  /**
   * Throws if the cluster's CA exists but its key is not here, as after an adoption. A new cluster passes: its CA will
   * be created.
   */
  async refuseWithoutKey(cluster: string): Promise<void> {
    const { certificates, pair } = await this.authorityHere();
    if (pair === null && certificates.length > 0) throw noAuthorityKeyError(cluster);
  }

  /** The files for clients. Throws FailureError `noAuthorityKey`, `rotationUnderWay`. */
  async handOut(cluster: string): Promise<ClientTlsFiles> {
    await this.refuseWithoutKey(cluster);
    const { certificates } = await this.authorityHere();
    await this.issuers.share();
    // After a lost key, the first client certificates are issued when the nodes trust the new authority.
    if (certificates.length < 2 || (await loadKeyPair([this.dir], OPERATOR_KEY_PAIR_NAME)) !== null)
      return this.access();
    throw new FailureError({
      kind: 'rotationUnderWay',
      message: `The new CA of ${cluster} is not installed yet, so there are no files for clients. Clients keep working with their current files.`,
      nextStep: 'Replace the certificates again to continue from where the replacement stopped.',
      remedies: [{ kind: 'rotateCertificates', cluster }],
    });
  }

  /**
   * The console's certificate, which has root's rights. It is issued for each use and never stored, so nobody hands it
   * to a client by mistake. Throws FailureError `noAuthorityKey`.
   */
  async consoleTls(): Promise<ConsoleTls> {
    const ca = await readFile(this.access().ca, 'utf8');
    const { certificate, key } = await issueCertificate(
      await this.#authority(),
      userLeafRequest(CONSOLE_USER),
      this.#clock(),
    );
    return { ca, cert: certificate, key };
  }

  /** Issues a new certificate for a user, in place of the user's last one. Throws FailureError `noAuthorityKey`. */
  async issueFor(user: string): Promise<ClientTlsFiles> {
    const folder = this.#file(USER_CERTIFICATES_FOLDER);
    const pair = await issueCertificate(await this.clientsAuthority(), userLeafRequest(user), this.#clock());
    await replaceClientKeyPair(this.dir, { folder, name: user }, pair);
    return { ...this.access(), cert: join(folder, `${user}.pem`), key: join(folder, `${user}.key`) };
  }

  /** The other folders that have one of these CAs, as the sides of a pair do. They cannot issue certificates for nodes. */
  async relatives(authorities?: readonly string[]): Promise<ClusterTlsKeys[]> {
    const { clustersDir, clock, cas } = this.#options;
    const wanted = authorities ?? (await loadCaCertificates([this.dir]));
    const names = await readdir(clustersDir).catch(() => []);
    const found: ClusterTlsKeys[] = [];
    for (const clusterId of names.filter((name) => name.startsWith('c-') && name !== this.#clusterId).toSorted()) {
      // Another cluster's damaged folder must not concern this cluster.
      const trusted = await loadCaCertificates([join(clustersDir, clusterId)]).catch(() => []);
      if (trusted.some((one) => wanted.includes(one)))
        found.push(new ClusterTlsKeys({ clustersDir, clusterId, clock, ...(cas && { cas }) }));
    }
    return found;
  }

  /** The client certificates of this console that the nodes admit, for whichever cluster of the CA they were issued. */
  async issuedCertificates(revoked: readonly RevokedCertificate[]) {
    const { certificates: authorities } = await this.authorityHere();
    const others = (await this.relatives()).map(({ dir }) => dir);
    return listClientCertificates(this.dir, { authorities, revoked, others, nowUnixMs: this.#clock() });
  }

  async remove(): Promise<void> {
    // The clients keep their certificates, which the CA's other clusters may have to revoke.
    for (const { dir } of await this.relatives().catch(() => [])) await keepClientCertificates(this.dir, dir);
    await rm(this.dir, { recursive: true, force: true });
  }

  #file(name: string): string {
    return join(this.dir, name);
  }

  /** Creates an authority only if there is none at all. An adopted cluster has one, whose key may be missing here. */
  async #authority(): Promise<KeyPair> {
    const { certificates, pair } = await this.authorityHere();
    if (pair === null && certificates.length > 0) throw noAuthorityKeyError(this.#clusterId);
    return (
      pair ?? saveKeyPair(this.dir, CA_KEY_PAIR_NAME, await createCertificateAuthority(this.#clusterId, this.#clock()))
    );
  }

  async #nodeParts(): Promise<NodeTlsKeysDeps> {
    const { dir, issuers } = this;
    const cluster = this.#stored();
    return { dir, issuers, cluster, tlsSans: cluster ? activeTlsSans(cluster) : [], standing: await this.#standing() };
  }

  async #standing(): Promise<ActiveKeyFolders> {
    const { dir, rotation } = this;
    const standing = activeKeyFolders(await rotation.current(), { dir, next: rotation.nextDir });
    // In the last phase, the CA's certificate moves out of `next/`, so fall back to the main folder.
    return (await loadCaCertificates(standing.trusted)).length > 0 ? standing : { ...standing, trusted: [dir] };
  }
}

function pairAmong(certificates: readonly string[], key: string | null): KeyPair | null {
  return certificates.map((certificate) => ({ certificate, key: key ?? '' })).find(isMatchingKeyPair) ?? null;
}

/** The failure of everything that needs the authority's key if this console does not have it. */
export function noAuthorityKeyError(cluster: string): FailureError {
  return new FailureError({
    kind: 'noAuthorityKey',
    message: `This console does not have the CA key of ${cluster} (ca.key), for example because the cluster was adopted without it. The console can monitor, read, back up and destroy the cluster, restart and stop nodes, and transfer leadership. It cannot change what the nodes run, add nodes or grant access to clients.`,
    nextStep:
      'Export the CA key on the console that has it, and import that file here. If the key is lost, install a new CA: clients keep working.',
    remedies: [{ kind: 'exportKeys', cluster }, { kind: 'importKeys' }, { kind: 'replaceLostAuthority', cluster }],
  });
}
