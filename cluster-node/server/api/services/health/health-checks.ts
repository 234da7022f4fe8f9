/** The checks behind /livez, /readyz and /health, with etcd's names, parameters and words. */
import { isStandbyStage } from '../../../../shared/contract/clients/standby.ts';
import { isMajority } from '../../../../shared/contract/cluster/configuration.ts';
import { AlarmType } from '../../../../shared/contract/etcd/rpc.ts';
import { etcdErrors } from '../../../../kv/errors.ts';
import { type ClientApiBackend, NodeUnavailableError } from '../../backend/backend.ts';

export type HealthCheckSource = Pick<
  ClientApiBackend,
  'status' | 'troubles' | 'machine' | 'members' | 'self' | 'readBarrier' | 'awaitsCommit'
>;

const READ_TIMEOUT_MS = 5000;

const readiness = ['data_corruption', 'serializable_read', 'linearizable_read', 'non_learner'] as const;
type Check = (typeof readiness)[number];

/** The checks of each path. Every check also has a path of its own, such as /readyz/linearizable_read. */
export const healthCheckPaths: ReadonlyMap<string, readonly Check[]> = new Map(
  Object.entries({ '/livez': ['serializable_read'] as const, '/readyz': readiness }).flatMap(([root, checks]) => [
    [root, checks] as [string, readonly Check[]],
    ...checks.map((check): [string, readonly Check[]] => [`${root}/${check}`, [check]]),
  ]),
);

export class HealthChecks {
  readonly #node: HealthCheckSource;
  /** Callers share the read that is under way, because anybody may call the metrics port. */
  #reading: Promise<string | null> | null = null;

  constructor(node: HealthCheckSource) {
    this.#node = node;
  }

  /** One line for each check of the path that is not excluded. */
  async run(path: string, query: URLSearchParams): Promise<{ isOk: boolean; lines: string }> {
    const checks = (healthCheckPaths.get(path) ?? []).filter((check) => !query.getAll('exclude').includes(check));
    const failures = await Promise.all(checks.map(async (check) => this.#failureOf(check)));
    const lines = checks.map((check, at) =>
      failures[at] ? `[-]${check} failed: ${failures[at]}\n` : `[+]${check} ok\n`,
    );
    return { isOk: failures.every((failure) => failure === null), lines: lines.join('') };
  }

  /** Why the node is unhealthy; "": healthy. Liveness probes set the parameters to avoid needless restarts. */
  async unhealthyReason(query: URLSearchParams): Promise<string> {
    const alarm = alarmsAffectingClients(this.#node).find((name) => !query.getAll('exclude').includes(name));
    if (alarm !== undefined) return `ALARM ${alarm}`;
    if (query.get('serializable') === 'true') return '';
    if (this.#isStandby) return 'STANDBY';
    if (this.#node.awaitsCommit) return 'UNFINISHED RECOVERY';
    if (this.#node.status().believedLeader === 0) return 'RAFT NO LEADER';
    const failure = await this.#read();
    return failure === null ? '' : `RANGE ERROR:${failure}`;
  }

  /** null: the check passes. */
  #failureOf(check: Check): string | null | Promise<string | null> {
    const { members, self } = this.#node;
    switch (check) {
      case 'data_corruption':
        return alarmsAffectingClients(this.#node).includes('CORRUPT') ? 'alarm activated: CORRUPT' : null;
      case 'serializable_read':
        // Always passes: the store is in memory, on the same thread that answers this check.
        return null;
      case 'linearizable_read':
        if (this.#isStandby) return 'this cluster is a standby';
        if (this.#node.awaitsCommit) return etcdErrors.uncommitted.message;
        return this.#node.status().believedLeader === 0 ? etcdErrors.noLeader.message : this.#read();
      case 'non_learner':
        return members.some(({ nodeId, role }) => nodeId === self.nodeId && role === 'learner')
          ? 'not supported for learner'
          : null;
    }
  }

  get #isStandby(): boolean {
    return isStandbyStage(this.#node.machine.admin.standby?.stage);
  }

  #read(): Promise<string | null> {
    this.#reading ??= this.#node
      .readBarrier(READ_TIMEOUT_MS)
      .then(() => null, describeFailure)
      .finally(() => (this.#reading = null));
    return this.#reading;
  }
}

function describeFailure(error: unknown): string {
  const { tooManyRequests: busy, noSpace, noLeader, timeout, stopped: stopping } = etcdErrors;
  const reason = error instanceof NodeUnavailableError ? error.reason : 'timeout';
  if (reason === 'slowDisk') return 'the disk of this node is stalled or too slow';
  return { busy, noSpace, noLeader, timeout, stopping, awaitsConsole: stopping }[reason].message;
}

/** The alarms that affect this node's clients. Other members' own alarms do not, as long as the rest form a quorum. */
function alarmsAffectingClients(node: HealthCheckSource): string[] {
  const troubles = new Map(node.troubles().map((trouble) => [trouble.nodeId, trouble]));
  const own = troubles.get(node.self.nodeId);
  const voters = node.members.filter(({ role }) => role === 'voter');
  const withSpace = voters.filter(({ nodeId }) => !troubles.get(nodeId)?.noSpace);
  const isActivated = (type: AlarmType) => node.machine.admin.alarms.some((alarm) => alarm.type === type);
  const lacksSpace = own?.noSpace || !isMajority(withSpace.length, voters.length) || isActivated(AlarmType.NOSPACE);
  const isCorrupt = own?.corrupt || isActivated(AlarmType.CORRUPT);
  return [...(lacksSpace ? ['NOSPACE'] : []), ...(isCorrupt ? ['CORRUPT'] : [])];
}
