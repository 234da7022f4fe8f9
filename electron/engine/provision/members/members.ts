/**
 * Adds, removes, replaces and moves members, one at a time, while the cluster is running. The wanted state is stored
 * before any host is changed, and each step first checks whether it was already done. So requesting the same change
 * again continues it.
 */
import type { MembersChange, MembersPreview } from '../../../contract/members.ts';
import type { Operation } from '../../../contract/model.ts';
import { follow, isHeardSince } from '../../actions/follow.ts';
import { FailureError, failureOf } from '../../failures/failure.ts';
import type { Operations } from '../../operations/operations.ts';
import { type Advice, failureAsAdvice, joined, remediesOf, textOf } from '../../status/advice.ts';
import type { ClusterStatus } from '../../status/cluster-status.ts';
import { wayOut } from '../../status/refused-data.ts';
import type { StoredCluster, StoredMember } from '../../store/records.ts';
import { rebootWarnings } from '../plan/lifetime-fitness.ts';
import type { ClusterChanges } from '../record/cluster-changes.ts';
import { refusedBy } from '../rollout/planning.ts';
import { type ProvisioningParts, WHOLE } from '../rollout/rollout.ts';
import { join, PROMOTE, promote, stepsOfJoining } from './join.ts';
import { clean, leave, REMOVE, stepsOfCleaning } from './leave.ts';
import { moveData, stepsOfMoving } from './move.ts';
import { type Coming, carriedBeside, newcomerOf, replacedOn, unfitFor, withKeptDisk } from './newcomer.ts';
import { isOfLast, previewOf } from './preview.ts';
import { replaceInPlace } from './replace-in-place.ts';
import { type MembersWork, sayTolerance, seeItServe, seen } from './work.ts';

export interface MembersParts {
  readonly provisioning: ProvisioningParts;
  readonly operations: Operations;
  readonly changes: ClusterChanges;
  /** What another console has changed meanwhile. null: nothing, as far as the hosts answer. */
  readonly whyBehind: (cluster: StoredCluster) => Promise<Advice | null>;
  /** Throws FailureError `noAuthorityKey`. */
  readonly refuseWithoutKey: (cluster: StoredCluster) => Promise<void>;
}

export interface ChangeRequest {
  readonly change: MembersChange;
  /** Must be the name of the node, if its data will be deleted. */
  readonly confirmName: string | null;
  /** Continue even if writes will stop for a while. */
  readonly acceptOutage: boolean;
  readonly why: string | null;
}

export type AssumedQuorum = Pick<ClusterStatus, 'voters' | 'working'>;

/** How long to wait for nodes without any sample, for example right after the engine has started. */
const HEARD_WITHIN_MS = 5000;

export class Members {
  readonly #parts: MembersParts;

  constructor(parts: MembersParts) {
    this.#parts = parts;
  }

  /**
   * `askedBy`: the running operation, a drill, that asks for the change. `assumed`: the quorum that earlier changes will
   * leave. Throws FailureError `notFound`.
   */
  async preview(asked: MembersChange, askedBy?: string, assumed?: AssumedQuorum): Promise<MembersPreview> {
    const { hosts, nodes, store } = this.#parts.provisioning;
    const change = withKeptDisk(store, asked);
    const cluster = store.cluster(change.clusterId);
    const member = 'nodeId' in change ? this.#memberOf(cluster, change.nodeId) : null;
    const unfit = 'hostId' in change ? await unfitFor(this.#parts.provisioning, cluster, change) : [];
    const wait = { clusterId: cluster.clusterId, timeoutMs: HEARD_WITHIN_MS, signal: new AbortController().signal };
    const { nowUnixMs } = nodes.status(cluster.clusterId);
    await follow(nodes, wait, (now) => (isHeardSince(now, nowUnixMs) ? now : null));
    const busy = this.#parts.operations
      .running()
      .find(({ clusterId, operationId }) => clusterId === cluster.clusterId && operationId !== askedBy);
    const preview = previewOf({
      change,
      status: { ...nodes.status(cluster.clusterId), ...assumed },
      isOneOfSeveral: assumed !== undefined,
      member,
      begun: 'hostId' in change ? carriedBeside(store, change) : null,
      hosts: {
        coming: 'hostId' in change ? hosts.get(change.hostId).name : null,
        present: member && hosts.get(member.hostId).name,
      },
      comingLabels: 'hostId' in change ? hosts.get(change.hostId).labels : undefined,
      unfit: [
        ...(busy ? [`"${busy.title}" is still running; wait for its end.`] : []),
        ...unfit,
        ...this.#moved(change, member),
      ],
      doubts:
        'hostId' in change && cluster.place === 'home'
          ? rebootWarnings([{ view: hosts.view(change.hostId), gathered: hosts.gathered(change.hostId) }])
          : [],
    });
    // The refusals may rest on outdated knowledge, if another console has changed the cluster.
    const behind = preview.refusals.length === 0 ? null : await this.#parts.whyBehind(cluster);
    return behind === null
      ? preview
      : { ...preview, refusals: [textOf(behind)], remedies: remediesOf([behind]).remedies };
  }

  /** Throws FailureError `refused` with all reasons, `notConfirmed`, `notAgreed`, `notFound`, `noAuthorityKey`. */
  async begin({ change, confirmName, acceptOutage, why }: ChangeRequest, askedBy?: string): Promise<Operation> {
    const { changes, provisioning } = this.#parts;
    const cluster = provisioning.store.cluster(change.clusterId);
    const preview = await this.preview(change, askedBy);
    const { title, refusals, stopsWrites, warnings } = preview;
    if (refusals.length > 0) throw refusedBy(preview);
    if (stopsWrites && !acceptOutage) throw notAgreed(warnings);
    this.#refuseUnconfirmed(cluster, change, confirmName);
    if (change.kind !== 'move') await this.#parts.refuseWithoutKey(cluster);
    return changes.begin({
      kind: 'membersChange',
      title,
      cluster,
      nodeId: 'nodeId' in change ? change.nodeId : null,
      why,
      needs: 'majority',
      work: async (claim, log) => {
        await claim.look();
        return this.#carryOut({ parts: provisioning, cluster, claim, log }, withKeptDisk(provisioning.store, change));
      },
    });
  }

  #refuseUnconfirmed(cluster: StoredCluster, change: MembersChange, confirmName: string | null): void {
    if (change.kind !== 'remove' && change.kind !== 'replace') return;
    const { name } = this.#memberOf(cluster, change.nodeId);
    if (confirmName === name) return;
    throw new FailureError({
      kind: 'notConfirmed',
      message: `${name} would be deleted with its data, and its name was not typed to confirm that.`,
      nextStep: `Type ${name} to confirm.`,
    });
  }

  #carryOut(work: MembersWork, change: MembersChange): Promise<string> {
    switch (change.kind) {
      case 'add':
        return this.#add(work, change);
      case 'remove':
        return this.#remove(work, change.nodeId);
      case 'replace':
        return this.#replace(work, change);
      case 'move':
        return this.#move(work, change);
    }
  }

  async #add(work: MembersWork, change: Coming): Promise<string> {
    const { claim, cluster } = work;
    const host = work.parts.hosts.get(change.hostId);
    claim.run.announce([...stepsOfJoining(host, cluster.place), { ...WHOLE, step: PROMOTE }, ...seen]);
    const member = await join(work, await newcomerOf(work, change));
    await promote(work, member);
    await seeItServe(work, member);
    return `${member.name} on ${host.name} votes. ${await sayTolerance(work)}`;
  }

  async #remove(work: MembersWork, nodeId: string): Promise<string> {
    const { claim, cluster, parts } = work;
    const member = this.#memberOf(cluster, nodeId);
    const host = parts.hosts.get(member.hostId);
    claim.run.announce([{ ...WHOLE, step: REMOVE }, ...seen, ...stepsOfCleaning(host, cluster.place)]);
    await claim.take();
    await leave(work, member);
    await seeItServe(work);
    const proof = await clean(work, { ...member, isLeaving: true });
    return `${member.name} is out of ${cluster.name} and gone from ${host.name}.${proof} ${await sayTolerance(work)}`;
  }

  async #replace(work: MembersWork, change: Extract<Coming, { kind: 'replace' }>): Promise<string> {
    const { claim, cluster, parts } = work;
    const leaving = this.#memberOf(cluster, change.nodeId);
    if (replacedOn(parts.store, change) !== null) return replaceInPlace(work, leaving, change);
    const [host, left] = [parts.hosts.get(change.hostId), parts.hosts.get(leaving.hostId)];
    claim.run.announce([
      ...stepsOfJoining(host, cluster.place),
      { ...WHOLE, step: REMOVE },
      { ...WHOLE, step: PROMOTE },
      ...seen,
      ...stepsOfCleaning(left, cluster.place),
    ]);
    const member = await join(work, await newcomerOf(work, change));
    // Otherwise no voter would be left.
    if (isOfLast({ change, status: parts.nodes.status(cluster.clusterId), member: leaving }))
      await promote(work, member);
    await leave(work, leaving);
    await promote(work, member);
    await seeItServe(work, member);
    const outcome = `${member.name} on ${host.name} votes in place of ${leaving.name}. ${await sayTolerance(work)}`;
    return `${outcome} ${await this.#cleanIfReached(work, { ...leaving, isLeaving: true })}`;
  }

  /** The host of a replaced node may be dead. That is reported, but is not a failure. */
  async #cleanIfReached(work: MembersWork, member: StoredMember): Promise<string> {
    const { name } = work.parts.hosts.get(member.hostId);
    try {
      return `${member.name} is gone from ${name}.${await clean(work, member)}`;
    } catch (error) {
      if (work.claim.run.signal.aborted) throw error;
      const failure = failureOf(error);
      work.claim.run.recommend(failure.remedies);
      return textOf(failureAsAdvice(failure));
    }
  }

  async #move(work: MembersWork, change: Extract<MembersChange, { kind: 'move' }>): Promise<string> {
    const member = this.#memberOf(work.cluster, change.nodeId);
    const host = work.parts.hosts.get(member.hostId);
    work.claim.run.announce([...stepsOfMoving(host, work.cluster.place), ...seen]);
    const where = await moveData(work, member, change.dataFolder);
    return `${member.name} on ${host.name} has caught up on ${where}; the old copy is deleted.`;
  }

  /** An unfinished move must first end at its original destination. */
  #moved(change: MembersChange, member: StoredMember | null): Advice[] {
    if (change.kind !== 'move' || member === null) return [];
    if (member.isLeaving) return [`${member.name} was removed from the cluster.`];
    const { moving, dataFolder, name } = member;
    const sayFolder = (folder: string | null) => folder ?? 'its default folder';
    if (moving !== null && moving.to !== change.dataFolder)
      return [`The data of ${name} are half moved to ${sayFolder(moving.to)}: end that first, with that folder.`];
    if (moving !== null) return [];
    if (dataFolder === change.dataFolder) return [`The data of ${name} are in ${sayFolder(dataFolder)} already.`];
    const { hosts, nodes } = this.#parts.provisioning;
    const { members, cluster } = nodes.status(change.clusterId);
    const service = members.find((one) => one.nodeId === member.nodeId)?.service;
    const names = { cluster: cluster.name, node: name, host: hosts.get(member.hostId).name };
    return service?.exitReason === 'dataRefused'
      ? [joined([`${name} refuses its data, and would refuse a copy of them.`, wayOut(names)])]
      : [];
  }

  /** Throws FailureError `notFound`. */
  #memberOf(cluster: StoredCluster, nodeId: string): StoredMember {
    const member = this.#parts.provisioning.store.getMember(nodeId);
    if (member?.clusterId === cluster.clusterId) return member;
    throw new FailureError({
      kind: 'notFound',
      message: `${cluster.name} has no node ${nodeId}.`,
      nextStep: 'List its nodes again; it may be gone already.',
    });
  }
}

function notAgreed(warnings: readonly string[]): FailureError {
  return new FailureError({
    kind: 'notAgreed',
    message: `${warnings.join(' ')} Nothing was changed.`,
    nextStep: 'Accept that writes may stop, or bring back nodes first.',
  });
}
