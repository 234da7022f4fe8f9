/**
 * Changes the settings of a host. The new login is tried first and must reach the same machine. If the host has
 * nodes, their clusters follow, each in its own operation. A new address of a node needs an apply, which replaces the node's
 * certificates and tells the address to all nodes. Otherwise only the record on the hosts is updated.
 */

import { clientAddressOf } from '../../../cluster-node/contract/node-addresses.ts';
import { listed } from '../../../cluster-node/contract/wording.ts';
import type { HostChange, HostChangePreview } from '../../contract/host-change.ts';
import { hasOwnNetwork, nodeAddressesOf } from '../../contract/host-network.ts';
import type { Operation } from '../../contract/model.ts';
import type { NodePort } from '../actions/node-port.ts';
import type { Audit } from '../audit/audit.ts';
import { noAuthorityKey } from '../certificates/cluster-keys.ts';
import { failureOf } from '../failures/failure.ts';
import { twinsOf } from '../hosts/duplicate-host.ts';
import type { GatheredFacts } from '../hosts/facts.ts';
import type { Hosts } from '../hosts/hosts.ts';
import type { Privileges } from '../hosts/privileges.ts';
import type { Operations } from '../operations/operations.ts';
import { ConcurrencyLimit } from '../ssh/basics/concurrency-limit.ts';
import { type Advice, advice, failureAsAdvice, joined, objections, remediesOf, textOf } from '../status/advice.ts';
import { movedTo, type StoredCluster, type StoredHost, type StoredMember } from '../store/records.ts';
import type { FleetStore } from '../store/store.ts';
import type { Clusters } from './clusters.ts';
import { refuseWhileBusy } from './exclusion.ts';
import { type Move, moveOf, portsInTheWay, runsOfMove, titleOf } from './host-move.ts';
import { addressFindings } from './plan/address-fitness.ts';
import { objectionsTo } from './plan/fitness.ts';
import { allHosts } from './rollout/all-hosts.ts';
import { unsignableMove } from './rollout/planned-cas.ts';
import { refusedBy } from './rollout/planning.ts';
import { isMajority, stoppedOnPurpose } from './rollout/some-hosts.ts';

export interface HostChangeParts {
  readonly hosts: Hosts;
  readonly privileges: Privileges;
  readonly store: FleetStore;
  readonly operations: Operations;
  readonly audit: Audit;
  readonly clusters: Pick<Clusters, 'follow' | 'keysOf'>;
  readonly nodes: Pick<NodePort, 'status'>;
  /** Why the hosts of its peers would not reach its nodes at the wanted address. */
  readonly closedPathsTo: (wanted: StoredHost, gathered: GatheredFacts) => Promise<string[]>;
}

/** A requested change, with the present state. */
interface Wish extends Move {
  readonly carried: readonly StoredMember[];
  /** Clusters that have nodes on this host. */
  readonly clusters: readonly StoredCluster[];
  readonly title: string;
}

/** A cluster that cannot follow completely, with the reason. */
interface Behind {
  readonly cluster: StoredCluster;
  /** true: the cluster is not changed now. false: only hosts that do not answer are left out. */
  readonly waits: boolean;
  readonly why: Advice;
}

interface Begun {
  readonly operations: readonly Operation[];
  readonly waiting: readonly Advice[];
}

const ANSWERS_WITHIN_MS = 15_000;

export class HostChanges {
  readonly #parts: HostChangeParts;
  /** One change at a time. The next one must see the operations that the previous one has started. */
  readonly #oneAtATime = new ConcurrencyLimit(1);

  constructor(parts: HostChangeParts) {
    this.#parts = parts;
  }

  /** Tries the new login and changes nothing. Throws FailureError `notFound`. */
  async preview(change: HostChange): Promise<HostChangePreview> {
    const wish = this.#wishOf(change);
    const { before, wanted, clusters, moves, title } = wish;
    const [refusals, behind] = await Promise.all([this.#refusals(wish, change), this.#behind(wish)]);
    const stopping = clusters.filter(({ clusterId }) => {
      const { voters, quorumSize } = this.#parts.nodes.status(clusterId);
      return moves && voters.length - 1 < quorumSize;
    });
    const others = this.#parts.store.listHosts().filter(({ hostId }) => hostId !== before.hostId);
    const waiting = new Set(behind.filter(({ waits }) => waits).map(({ cluster }) => cluster));
    const [was, is] = [before, wanted].map((host) => clientAddressOf(nodeAddressesOf(host)));
    const clients = ({ name }: StoredCluster) =>
      advice(`Clients of ${name} that use ${was} need the new address.`, {
        kind: 'showAccess',
        cluster: name,
      });
    const warnings = [
      ...(refusals.length === 0 ? twinsOf(wanted, others).map((other) => sayStale(other, wanted)) : []),
      ...behind.map(({ why }) => why),
      ...(moves ? clusters.flatMap((cluster) => this.#stopped(cluster)) : []),
      ...stopping.map(
        ({ name }) => `Writes to ${name} stop while its nodes restart, because its quorum needs all of them.`,
      ),
      ...(moves && was !== is ? clusters.map(clients) : []),
    ];
    return {
      title,
      runs: [
        `log in as ${sayLogin(wanted)}, and check by its host key that it is the same machine`,
        ...clusters.filter((cluster) => !waiting.has(cluster)).flatMap((cluster) => runsOf(cluster, wish)),
      ],
      warnings: warnings.map(textOf),
      refusals: refusals.map(textOf),
      ...remediesOf(refusals.length > 0 ? refusals : warnings),
      stopsWrites: stopping.length > 0,
      restartsNodes: moves && clusters.length > waiting.size,
    };
  }

  /**
   * Starts the change. Returns the operations of the clusters, and why some do not follow yet. Throws FailureError
   * `refused` with all reasons, and `busy`.
   */
  async begin(change: HostChange): Promise<Begun> {
    const release = await this.#oneAtATime.enter();
    return this.#begin(change).finally(release);
  }

  async #begin(change: HostChange): Promise<Begun> {
    const { hosts, privileges, audit, store, clusters, operations } = this.#parts;
    const wish = this.#wishOf(change);
    const { before, wanted, moves, title } = wish;
    const refusals = await this.#refusals(wish, change);
    if (refusals.length > 0) throw refusedBy(objections(refusals, []));
    const isOtherLogin = wanted.user !== before.user || JSON.stringify(wanted.auth) !== JSON.stringify(before.auth);
    const secret = change.secret ?? (isOtherLogin ? null : undefined);
    const also = () => {
      for (const cluster of wish.clusters) refuseWhileBusy(operations, cluster);
      for (const member of moves ? store.listMembersOnHost(before.hostId) : [])
        store.putMember(this.#moved(member, wanted));
    };
    await audit.act({ kind: 'hostChange', title, host: wanted.name }, async () => {
      await privileges.forget(before.hostId);
      await hosts.move(before.hostId, wanted, { also, ...(secret !== undefined && { secret }) });
    });
    const waiting = (await this.#behind(wish)).filter(({ waits }) => waits);
    const following = wish.clusters.filter((cluster) => !waiting.some((one) => one.cluster === cluster));
    return {
      operations: following.map((cluster) =>
        clusters.follow(cluster, { title: `${title}: ${cluster.name}`, isOfNodes: moves }),
      ),
      waiting: waiting.map(({ why }) => why),
    };
  }

  #moved(member: StoredMember, wanted: StoredHost): StoredMember {
    const isSettled = this.#parts.store.getCluster(member.clusterId)?.lifecycle === 'provisioned';
    return movedTo(member, nodeAddressesOf(wanted), isSettled);
  }

  /** Once stored, such an address would stay among the node's former ones, and no certificate could be issued for it. */
  async #unsignable({ clusterId, name, settings }: StoredCluster, { carried, wanted }: Wish): Promise<Advice[]> {
    const { clusters, nodes } = this.#parts;
    const before = carried.find((member) => member.clusterId === clusterId);
    if (before === undefined) return [];
    const at = { tlsSans: settings?.tlsSans, cluster: name, nowUnixMs: nodes.status(clusterId).nowUnixMs };
    return unsignableMove(await clusters.keysOf(clusterId).issuer(), {
      ...at,
      before,
      moved: this.#moved(before, wanted),
    });
  }

  #wishOf({ hostId, secret: _secret, fingerprint: _fingerprint, ...given }: HostChange): Wish {
    const { hosts, store } = this.#parts;
    const carried = store.listMembersOnHost(hostId).filter((member) => !member.isLeaving);
    const clusters = [...new Set(carried.map(({ clusterId }) => clusterId))].flatMap(
      (clusterId) => store.getCluster(clusterId) ?? [],
    );
    const move = moveOf(hosts.get(hostId), given, carried);
    return {
      ...move,
      carried,
      clusters: clusters.filter(({ lifecycle }) => lifecycle !== 'destroying'),
      title: titleOf(move),
    };
  }

  async #refusals(wish: Wish, change: HostChange): Promise<Advice[]> {
    const { before, wanted, clusters, moves } = wish;
    const { hosts, operations, clusters: all } = this.#parts;
    const reasons: Advice[] = clusters.flatMap(({ clusterId }) => {
      const running = operations.runningOn(clusterId);
      return running ? [`"${running.title}" is still running; wait for its end.`] : [];
    });
    for (const cluster of moves ? clusters : []) {
      const { pair } = await all.keysOf(cluster.clusterId).authorityHere();
      reasons.push(...(pair === null ? [say(noAuthorityKey(cluster.name))] : await this.#unsignable(cluster, wish)));
    }
    try {
      const { secret = null, fingerprint = null } = change;
      const gathered = await hosts.tryOut({ wanted, secret, fingerprint });
      const { facts } = gathered;
      if (moves && clusters.length > 0) reasons.push(...(await this.#unfitAddresses(wish, gathered)));
      const isAtHome = clusters.some(({ place }) => place === 'home');
      if (isAtHome && before.facts !== null && facts.home !== before.facts.home)
        reasons.push(
          `The nodes of ${before.name} are in ${before.facts.home}, and ${wanted.user} has ${facts.home}: log in as ${before.user}, or as another who has that home.`,
        );
      if (facts.privilege === 'none' && clusters.some(({ place }) => place === 'system'))
        reasons.push(
          `${wanted.user} may not become root on ${before.name}, and its nodes are in the system's folders.`,
        );
    } catch (error) {
      const why = say(error);
      const login = textOf(why).includes(wanted.address) ? [] : [`${sayLogin(wanted)}:`];
      const trust = advice('To trust it, give its fingerprint with the change.', { kind: 'trustHostKey' });
      reasons.push(joined([...login, why, ...(failureOf(error).kind === 'hostKeyUnknown' ? [trust] : [])]));
    }
    return reasons;
  }

  async #unfitAddresses({ before, wanted, carried, clusters }: Wish, is: GatheredFacts): Promise<Advice[]> {
    const { hosts, closedPathsTo } = this.#parts;
    const [node, nodeBefore] = [nodeAddressesOf(wanted), nodeAddressesOf(before)];
    // After an interruption, a node may listen at either address.
    const was = clusters.every(({ lifecycle }) => lifecycle === 'provisioned') ? hosts.gathered(before.hostId) : null;
    const ports = was === null ? [] : carried.flatMap((member) => portsInTheWay(member, { was, is }));
    const { refusals } = objectionsTo(before.name, [...addressFindings(node, is), ...ports]);
    // The login proves only its own address. With a new login, the present connection may be gone.
    const isOtherPath = node.address !== nodeBefore.address || node.listenPeer !== nodeBefore.listenPeer;
    const isTried = isOtherPath && hasOwnNetwork(wanted) && hosts.isReachable(before.hostId);
    return refusals.length === 0 && isTried ? closedPathsTo(wanted, is) : refusals;
  }

  #behind(wish: Wish): Promise<Behind[]> {
    return wish.moves ? this.#away(wish) : this.#unsigned(wish);
  }

  /** The record on the hosts must be signed. Without the key, it cannot be updated. */
  async #unsigned({ before, clusters }: Wish): Promise<Behind[]> {
    const found: Behind[] = [];
    for (const cluster of clusters) {
      const { pair } = await this.#parts.clusters.keysOf(cluster.clusterId).authorityHere();
      if (pair !== null) continue;
      const kept = `The hosts of ${cluster.name} keep their record of ${before.name} as it is`;
      const why = joined([`${kept}, so other consoles do not learn of this.`, say(noAuthorityKey(cluster.name))]);
      found.push({ cluster, waits: true, why });
    }
    return found;
  }

  /**
   * Clusters with hosts that do not answer. If the others are a majority, they are changed now. Otherwise the whole
   * cluster waits.
   */
  async #away({ before, clusters }: Wish): Promise<Behind[]> {
    const { hosts, store } = this.#parts;
    const found: Behind[] = [];
    await allHosts(clusters, async (cluster) => {
      const { clusterId, name } = cluster;
      const members = store.listMembers(clusterId);
      const away: string[] = [];
      await allHosts(
        members.filter(({ hostId }) => hostId !== before.hostId),
        async ({ hostId }) => {
          const signal = AbortSignal.timeout(ANSWERS_WITHIN_MS);
          await hosts.gather(hostId, signal, { again: true }).catch(() => away.push(hosts.get(hostId).name));
        },
      );
      if (away.length === 0) return;
      const waits = !isMajority(members.length - away.length, members.length);
      const they = `${listed(away.toSorted())} ${away.length === 1 ? 'does' : 'do'} not answer`;
      const what =
        away.length === 1
          ? 'If it has moved, change its address too. Otherwise bring it back and apply the plan'
          : 'If they have moved, change their addresses too. Otherwise bring them back and apply the plan';
      const who = waits ? `The nodes of ${name} do not follow yet` : `Not all nodes of ${name} follow yet`;
      found.push({ cluster, waits, why: advice(`${who}: ${they}. ${what}.`, { kind: 'applyPlan', cluster: name }) });
    });
    return found;
  }

  #stopped({ clusterId, name }: StoredCluster): string[] {
    const purpose = stoppedOnPurpose(this.#parts.store, clusterId);
    const { members } = this.#parts.nodes.status(clusterId);
    return members
      .filter((member) => purpose.has(member.nodeId) && member.alive !== true)
      .map((member) => `${member.name} of ${name} was stopped, and is not started by this.`);
  }
}

function runsOf({ clusterId, name }: StoredCluster, { wanted, moves, carried }: Wish): string[] {
  const member = carried.find((one) => one.clusterId === clusterId);
  return moves && member ? runsOfMove(name, member, wanted) : [`${name}: write it into the record that its hosts keep`];
}

function sayStale(other: StoredHost, { name, address }: StoredHost): string {
  return `${other.name} is on record at ${address}, too, where ${name} answers: change its address next.`;
}

function sayLogin({ user, address, port }: StoredHost): string {
  return `${user}@${address}, port ${port}`;
}

function say(error: unknown): Advice {
  return failureAsAdvice(failureOf(error));
}
