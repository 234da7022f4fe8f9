/**
 * Checks whether a cluster works: first, a majority must report the same leader. Then a write through one node must
 * be readable through all of them.
 */
import { randomBytes } from 'node:crypto';
import { VERIFY_KEY_PREFIX } from '../../../../../cluster-node/shared/contract/clients/key-selection.ts';
import { formatDuration, formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { Remedy } from '../../../../contract/model/remedies.ts';
import { EtcdCallError } from '../../../hosts/etcd/call-error.ts';
import { DEFAULT_ETCD_TIMEOUTS, EtcdClient } from '../../../hosts/etcd/client.ts';
import type { PinnedRoute } from '../../../hosts/registry/client-routes.ts';
import type { NodeServiceAccess } from '../../../monitoring/live/node-port.ts';
import { type ClusterStatus, leaderMember } from '../../../monitoring/status/cluster-status.ts';
import { isSilentMember, type MemberStatus } from '../../../monitoring/status/member-status.ts';
import { nextStepsOrDefault } from '../../../monitoring/status/next-steps.ts';
import type { StatusWaitOptions } from '../../../monitoring/telemetry/observations.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import { advice, asNextStep, joinAdvice } from '../../../state/failures/pure/advice.ts';
import type { StepProgressReporter, OperationStepResult } from '../../../state/operations/operations.ts';
import type { StoredMember } from '../../../state/store/records.ts';
import type { StatusSource } from '../../runner/follow.ts';
import {
  waitWhileProgressing,
  isTooBusyToReport,
  describeNodeWork,
  type NodeProgressTarget,
} from '../../runner/progress-monitor.ts';
import { notServingError } from './not-serving.ts';

const RETRY_MS = 100;

/**
 * Waits until a quorum follows one leader, including the node `including`. Throws FailureError `noQuorum` with the
 * state of each node.
 */
export async function waitForQuorum(
  port: Pick<NodeServiceAccess, 'observations' | 'status'>,
  wanted: { clusterId: string; including?: Pick<StoredMember, 'memberSlot'>; report?: StepProgressReporter },
  signal: AbortSignal,
): Promise<OperationStepResult> {
  const { clusterId, including, report } = wanted;
  const wait = { clusterId, report, timeoutMs: progressTimeoutsMs.agreement, signal };
  const leader = await waitWhileProgressing(port, wait, (status) => agreedLeader(status, including));
  if (leader) return { state: 'succeeded', detail: `${leader.name} is the leader` };
  throw noQuorum(port.status(clusterId));
}

/** Used before a test write that needs every node, because a node may still be loading after a quorum has formed. */
export async function awaitNodeStarts(
  port: StatusSource,
  wait: Omit<StatusWaitOptions, 'timeoutMs'> & NodeProgressTarget,
): Promise<void> {
  await waitWhileProgressing(
    port,
    { ...wait, timeoutMs: progressTimeoutsMs.start },
    ({ members }) => !members.some(isStarting) || null,
  );
}

function isStarting(member: MemberStatus): boolean {
  // On a busy host, samples arrive late, and the node is slow to report that it is starting.
  const { sample, service, isHostBusy = false } = member.observation ?? {};
  if (isTooBusyToReport(member)) return true;
  if (sample !== null || service?.state !== 'running' || member.pausedBy !== null) return false;
  return isHostBusy || (member.fresh && (describeNodeWork(member) !== null || !isSilentMember(member)));
}

function agreedLeader(
  status: ClusterStatus,
  including: Pick<StoredMember, 'memberSlot'> | undefined,
): MemberStatus | null {
  if (status.leader === null || status.working.length < status.quorumSize) return null;
  if (including && !status.working.includes(including.memberSlot)) return null;
  return leaderMember(status);
}

function noQuorum(status: ClusterStatus): FailureError {
  const { members, hosts, cluster } = status;
  const words = members.map((member) => {
    const { name, sample, service } = member;
    if (!sample && describeNodeWork(member) !== null) return `${name} ${describeNodeWork(member)}`;
    if (!sample) return `${name} does not respond${service?.reason ? ` (${service.reason})` : ''}`;
    const leader = members.find((other) => other.memberSlot === sample.believedLeader)?.name ?? 'no leader';
    const reached = sample.peers.filter((peer) => peer.connected).length;
    return `${name} follows ${leader} and reaches ${reached} of ${members.length - 1} peers`;
  });
  const names = members.map(({ hostId }) => hosts.get(hostId)?.name ?? hostId);
  const answers = (slot: number) => members.some(({ memberSlot, sample }) => memberSlot === slot && sample !== null);
  const isCut = members.some(({ sample }) => sample?.peers.some((peer) => !peer.connected && answers(peer.memberSlot)));
  const showLog = { kind: 'showLog', cluster: cluster.name } as const;
  const otherwise = isCut
    ? advice(
        "Check that the hosts can reach each other on the peer port, which a firewall may block, and read the nodes' logs.",
        { kind: 'checkHosts', hosts: names },
        showLog,
      )
    : advice("Read the nodes' logs.", showLog);
  return new FailureError({
    kind: 'noQuorum',
    message: `The nodes did not agree on a leader, and no progress was observed for at least ${formatDuration(progressTimeoutsMs.agreement)}: ${words.join('; ')}.`,
    ...asNextStep(joinAdvice([...nextStepsOrDefault(status, otherwise), 'Then run this again.'])),
  });
}

/**
 * Writes and reads a test key. Throws FailureError `notServing` with the node that failed. Deletes the key, after a
 * failure through each node once. So a key in `synod/verify/` only remains if no node works.
 *
 * The quota and a client's alarm are no failure of the operation, which may be their very repair. Where puts are
 * refused, the deletion shows that writes are decided.
 */
export async function verifyServing(
  routes: readonly PinnedRoute[],
  { cluster }: ClusterStatus,
  signal: AbortSignal,
): Promise<OperationStepResult> {
  const clients = routes.map((route) => ({ member: route.member, client: new EtcdClient(route) }));
  const probe = {
    key: `${VERIFY_KEY_PREFIX}${randomBytes(6).toString('hex')}`,
    value: randomBytes(12).toString('hex'),
  };
  const trying = { signal, renew: { kind: 'rotateCertificates', cluster: cluster.name } as const };
  const remove = (client: EtcdClient) => client.deleteRange({ key: Buffer.from(probe.key) });
  let isRemoved = false;
  const each = routes.length === 1 ? 'its node' : 'each node';
  const close = () => clients.forEach(({ client }) => client.close());
  signal.addEventListener('abort', close);
  try {
    const first = clients[0];
    if (!first) throw new Error('a cluster has members');
    const refusal = await persist({ member: first.member, ...trying }, () => put(first.client, probe));
    if (refusal === 'corrupt') return { state: 'skipped', detail: 'an alarm raised by a client blocks all writes' };
    if (refusal === 'standby' || refusal === 'frozen') {
      isRemoved = true;
      return { state: 'skipped', detail: `a ${refusal === 'frozen' ? 'frozen cluster' : 'standby'} accepts no writes` };
    }
    const written = refusal === null ? probe.value : null;
    await Promise.all(
      clients.map(({ member, client }) =>
        persist({ member, ...trying }, async () => {
          const found = await client.get(probe.key);
          const value = found === null ? null : Buffer.from(found.value).toString('utf8');
          if (value !== written)
            throw new Error(`a linearizable read returned ${value ?? 'nothing'}, not the value that was written`);
        }),
      ),
    );
    await persist({ member: first.member, ...trying }, () => remove(first.client));
    isRemoved = true;
    const how = refusal === null ? 'test key written' : 'the quota or an alarm refuses puts; test key deleted';
    return { state: 'succeeded', detail: `${how}, read on ${each}${describeRelayed(routes)}` };
  } finally {
    signal.removeEventListener('abort', close);
    close();
    const tidying = isRemoved
      ? []
      : routes.map((route) => new EtcdClient(route, { ...DEFAULT_ETCD_TIMEOUTS, isPatient: false }));
    await Promise.any(tidying.map(remove)).catch(() => undefined);
    for (const client of tidying) client.close();
  }
}

/** A firewall that blocks this computer may block clients too, so warn the operator. */
function describeRelayed(routes: readonly PinnedRoute[]): string {
  const names = routes.filter(({ routeTaken }) => routeTaken() === 'tunnel').map(({ member }) => member.name);
  return names.length === 0 ? '' : `; through SSH to ${formatList(names)}, since this computer cannot connect directly`;
}

/** Returns null if the key was written. */
async function put(
  client: EtcdClient,
  probe: { key: string; value: string },
): Promise<'noSpace' | 'corrupt' | 'standby' | 'frozen' | null> {
  try {
    await client.put(probe.key, probe.value);
    return null;
  } catch (error) {
    const refusal = error instanceof EtcdCallError ? error.refusal : undefined;
    if (refusal === 'noSpace' || refusal === 'corrupt' || refusal === 'standby' || refusal === 'frozen') return refusal;
    throw error;
  }
}

/** Retries the call until it succeeds or times out. The put, the read and the deletion are all safe to repeat. */
async function persist<T>(
  at: { member: StoredMember; signal: AbortSignal; renew: Remedy },
  attempt: () => Promise<T>,
): Promise<T> {
  const deadline = performance.now() + progressTimeoutsMs.start;
  for (;;) {
    at.signal.throwIfAborted();
    try {
      return await attempt();
    } catch (error) {
      at.signal.throwIfAborted();
      if (performance.now() > deadline) throw notServingError(at.member, error, at.renew);
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}
