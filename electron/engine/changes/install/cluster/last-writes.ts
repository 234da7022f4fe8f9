/**
 * Makes sure that the archive has a cluster's last writes before its data is deleted. Only stopped nodes know which
 * write was the last, and only running nodes can archive it, so the nodes may have to be started again.
 */
import { generationIdOf } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { formatBackupDestination } from '../../../../../cluster-node/shared/contract/services/backups.ts';
import { generationOfBackup } from '../../../../../cluster-node/shared/contract/services/histories.ts';
import { describeLocalDiskRisk } from '../../../../../cluster-node/shared/contract/services/verification.ts';
import { frozenBackupRefusal } from '../../../backups/frozen-backups.ts';
import {
  backupLocationsOf,
  failureOfAllListings,
  listBackupsPerLocation,
  mergeBackupListings,
  withArchivedSegments,
} from '../../../backups/scheduled.ts';
import { chooseBackupTester, requestBackup } from '../../../backups/test-backup.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import type { StoredCluster, StoredMember } from '../../../state/store/records.ts';
import { requestServiceState } from '../../actions/node-service.ts';
import { hasReportsSince, waitForStatus } from '../../runner/follow.ts';
import { storedDuties } from './duties.ts';
import type { ClusterStepContext } from './rollout.ts';

type Work = Pick<ClusterStepContext, 'deps' | 'cluster' | 'run' | 'log'>;

/** The revision of a cluster that nobody has written to. */
const FIRST_REVISION = 1;

interface ArchiveEnd {
  readonly revision: number;
  /** Why the archive cannot be read. `revision` is then the last that the nodes remember archiving. */
  readonly unreadable?: string;
}

/** null: the nodes archive nothing. */
export function archiveLocationOf(cluster: StoredCluster): string | null {
  const store = cluster.duties?.backups?.store;
  const { settings } = cluster.lastApplied ?? cluster;
  const isArchiving = settings?.backupEveryMs !== undefined && settings.recordChanges === true;
  return store !== undefined && isArchiving ? formatBackupDestination(store) : null;
}

export class LastWrites {
  readonly #work: Work;
  readonly #members: readonly StoredMember[];
  /** The highest revision that each node has reported, by node ID. */
  readonly #revisions = new Map<string, number>();
  /** The nodes that have stopped, and have recorded the revision at which they did. */
  readonly #ended = new Set<StoredMember>();
  /** The nodes that run, or ran until the destruction stopped them. */
  readonly #active = new Set<StoredMember>();
  /** The nodes that did not stop when asked to, and may accept more writes. */
  #unstopped: readonly StoredMember[] = [];
  #archive: ArchiveEnd = { revision: 0 };
  #isStopped = false;
  /** The backup that the nodes have just taken and verified. It may have gone to an empty mount point. */
  #lastBackup: { readonly isOnOwnDisk: boolean } | null = null;

  /** `isResumed`: an interrupted destruction may have stopped the nodes. */
  constructor(work: Work, { isResumed }: { isResumed: boolean }) {
    this.#work = work;
    this.#members = work.deps.store.listMembers(work.cluster.clusterId);
    if (isResumed) for (const member of this.#members) this.#active.add(member);
    this.#isStopped = isResumed;
  }

  /** The last revision. null: too few nodes have reported to tell. */
  get revision(): number | null {
    const heard = this.#members.filter((one) => this.#revisions.has(one.nodeId) && !this.#unstopped.includes(one));
    return this.#meetsEveryQuorum(heard) ? Math.max(...this.#revisions.values()) : null;
  }

  /** For an archive that lacks no reported write. */
  describeArchive(): string {
    const location = archiveLocationOf(this.#work.cluster) ?? '';
    const extent = this.#meetsEveryQuorum([...this.#ended])
      ? `The archive in ${location} has every write, up to revision ${this.revision}.`
      : `The archive in ${location} has the writes up to revision ${this.revision}. Warning: The nodes did not record their last revision, so writes that they accepted while they stopped may not be archived.`;
    if (this.#lastBackup === null) return `${extent} Its files were listed, but not verified.`;
    return this.#lastBackup.isOnOwnDisk ? `${extent} Warning: ${describeLocalDiskRisk(location)}` : extent;
  }

  /** The nodes were stopped, and have not all been started again. */
  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Stops the nodes, and reads the archive back. Returns what it lacks, as a sentence. null: it has every write. */
  async stopAndCompare(): Promise<string | null> {
    await this.askNodes();
    this.#isStopped = true;
    this.#unstopped = await this.#request('stop');
    await this.askNodes();
    if (this.#archive.unreadable !== undefined || this.#archive.revision < (this.revision ?? Infinity))
      await this.#read();
    return this.#describeGap();
  }

  /** Returns with the nodes stopped. Otherwise starts them again, and throws FailureError `lossNotAccepted`. */
  async archive(): Promise<void> {
    if (this.revision === null) {
      // An interrupted destruction may have stopped nodes whose flight records cannot be read.
      await this.#start().catch(() => this.#work.run.signal.throwIfAborted());
      await this.askNodes();
    }
    if (this.revision === null) throw this.#refusal('Start the nodes');
    await this.#read();
    const isEmpty = this.revision === FIRST_REVISION;
    const { working, quorumSize } = this.#work.deps.nodes.status(this.#work.cluster.clusterId);
    const isServing = !this.#isStopped && working.length >= quorumSize;
    // A listing cannot show that a file is damaged. The nodes verify a new backup, which needs no earlier file.
    if (isServing && !isEmpty && !frozenBackupRefusal(this.#work.deps.store, this.#work.cluster)) await this.#backUp();
    if (isServing || isEmpty || this.#archive.unreadable === undefined) {
      if ((await this.stopAndCompare()) === null) return;
    }
    await this.#start();
    await this.#backUp();
    if ((await this.stopAndCompare()) === null) return;
    await this.#start();
    throw this.#refusal(this.#archive.unreadable === undefined ? 'Stop the clients that still write' : 'Fix the cause');
  }

  /** A running node tells its revision, and a stopped node's flight record has the last that it served. Never rejects. */
  async askNodes(): Promise<void> {
    const { agents } = this.#work.deps.nodes;
    const ask = async (member: StoredMember) => {
      const { hostId, nodeId } = member;
      const running = await agents.call(hostId, 'glance', { nodeId }).catch(() => null);
      if (running !== null) this.#active.add(member);
      const now = this.#work.deps.clock();
      const request = { nodeId, fromUnixMs: now, toUnixMs: now, withoutSamples: true };
      const revision = (running ?? (await agents.call(hostId, 'recording', request)).lastRun)?.revision;
      if (revision === undefined) return;
      this.#revisions.set(nodeId, Math.max(revision, this.#revisions.get(nodeId) ?? 0));
      if (running === null) this.#ended.add(member);
    };
    this.#ended.clear();
    await Promise.allSettled(this.#members.map(ask));
  }

  #meetsEveryQuorum(members: readonly StoredMember[]): boolean {
    const { voters, quorumSize } = this.#work.deps.nodes.status(this.#work.cluster.clusterId);
    return members.filter(({ memberSlot }) => voters.includes(memberSlot)).length > voters.length - quorumSize;
  }

  async #read(): Promise<void> {
    const { deps, cluster } = this.#work;
    const all = await backupLocationsOf({ ...deps, dutiesOf: (id) => storedDuties(deps, id) }, cluster);
    const places = all.filter(({ kind }) => kind !== 'host');
    const listings = await withArchivedSegments(await listBackupsPerLocation(places, cluster.clusterId));
    const unreadable = failureOfAllListings(listings)?.reason ?? undefined;
    const { backups, periods } = mergeBackupListings(listings);
    const current = generationIdOf(cluster);
    const ends = [
      ...backups.filter((one) => !one.isDiscarded && (generationOfBackup(one) ?? current) === current),
      ...periods.filter((one) => !one.isDiscarded && one.generationId === current).map(({ to }) => to),
    ];
    const remembered = deps.nodes
      .status(cluster.clusterId)
      .members.flatMap(({ observation }) => observation?.sample?.backups?.log?.restorable ?? []);
    const revisions = (unreadable === undefined ? ends : remembered).map(({ revision }) => revision);
    this.#archive = { revision: Math.max(FIRST_REVISION, ...revisions), ...(unreadable && { unreadable }) };
  }

  #describeGap(): string | null {
    const { cluster } = this.#work;
    const [last, { revision: archived, unreadable }] = [this.revision, this.#archive];
    const archive = `the archive in ${archiveLocationOf(cluster)}`;
    if (last === null)
      return `Too few nodes of ${cluster.name} report their last revision to tell whether ${archive} has the last writes.`;
    if (last === FIRST_REVISION || (archived >= last && unreadable === undefined)) return null;
    const missing = archived + 1 === last ? `Revision ${last}` : `Revisions ${archived + 1} to ${last}`;
    if (unreadable === undefined) return `${missing} ${archived + 1 === last ? 'is' : 'are'} missing from ${archive}.`;
    const known = archived < last ? `${missing} may be unarchived` : `Revision ${last} cannot be read back`;
    return `${known}, because ${archive} cannot be read: ${unreadable}.`;
  }

  #refusal(fix: string, cause?: string): FailureError {
    return new FailureError({
      kind: 'lossNotAccepted',
      message: [this.#describeGap(), cause, 'Nothing was deleted.'].filter(Boolean).join(' '),
      nextStep: `${fix}, and destroy the cluster again. Otherwise, accept that the last writes may be lost.`,
    });
  }

  /** Throws FailureError `lossNotAccepted`. */
  async #backUp(): Promise<void> {
    const { deps, cluster, run } = this.#work;
    const frozen = frozenBackupRefusal(deps.store, cluster);
    if (frozen) throw this.#refusal(frozen.failure.nextStep.replace(/\.$/, ''), frozen.message);
    try {
      const tester = chooseBackupTester(deps.nodes.status(cluster.clusterId));
      const { isOnOwnDisk = false } = await requestBackup(deps, tester, { run, cluster: cluster.name });
      this.#lastBackup = { isOnOwnDisk };
    } catch (cause) {
      run.signal.throwIfAborted();
      const fix = this.#active.size === 0 ? 'Start the nodes' : 'Fix the cause';
      throw this.#refusal(fix, `A last backup failed: ${failureOf(cause).message}`);
    }
  }

  async #start(): Promise<void> {
    if (!this.#isStopped) return;
    const { deps, cluster, run } = this.#work;
    const startedAtUnixMs = deps.clock();
    this.#isStopped = (await this.#request('start')).length > 0;
    const wait = { clusterId: cluster.clusterId, timeoutMs: progressTimeoutsMs.agreement, signal: run.signal };
    if (this.#active.size > 0)
      await waitForStatus(deps.nodes, wait, (status) =>
        hasReportsSince(status, startedAtUnixMs) && status.working.length >= status.quorumSize ? status : null,
      );
  }

  /** Returns the active nodes that have not done it. */
  async #request(call: 'start' | 'stop'): Promise<StoredMember[]> {
    const { deps, cluster, run, log } = this.#work;
    const wanted = call === 'start' ? 'running' : 'stopped';
    const ask = async (member: StoredMember) => {
      const { nodeId, hostId } = member;
      const request = { clusterId: cluster.clusterId, nodeId, hostId, call, wanted } as const;
      const send = () => requestServiceState(deps.nodes, request, run.signal);
      const service = await log.record(deps.hosts.get(hostId).name, `agent: ${call} ${nodeId}`, send).catch(() => null);
      return service?.state === wanted ? [] : [member];
    };
    const results = await Promise.all([...this.#active].map(ask));
    run.signal.throwIfAborted();
    return results.flat();
  }
}
