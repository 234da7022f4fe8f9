/** Asks a node to take a scheduled backup now, so that an operator sees whether the settings work. */

import { formatBytes } from '../../../cluster-node/shared/contract/common/wording.ts';
import { formatBackupDestination } from '../../../cluster-node/shared/contract/services/backups.ts';
import {
  describeLocalDiskRisk,
  MOUNT_SHARE_ADVICE,
} from '../../../cluster-node/shared/contract/services/verification.ts';
import type { Operation } from '../../contract/model/model.ts';
import type { LiveFleetContext } from '../monitoring/live/context.ts';
import type { ClusterStatus } from '../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../monitoring/status/member-status.ts';
import { FailureError } from '../state/failures/failure.ts';
import type { OperationRun } from '../state/operations/operations.ts';
import { frozenBackupRefusal } from './frozen-backups.ts';
import { missingSettingAdvice } from './store-advice.ts';

const ASK_AGAIN_MS = 3000;

/** Prefers a follower. Throws FailureError `backupFailed`. */
export function chooseBackupTester({ cluster, members, working, leader, quorumSize }: ClusterStatus): MemberStatus {
  const { name, settings, duties } = cluster;
  const leads = (memberSlot: number) => Number(memberSlot === leader?.memberSlot);
  const able = members
    .filter(({ memberSlot, sample }) => working.includes(memberSlot) && sample?.backups !== undefined)
    .sort((a, b) => leads(a.memberSlot) - leads(b.memberSlot));
  if (able.length === 0)
    throw new FailureError({
      kind: 'backupFailed',
      message: `No working node of ${name} takes backups.`,
      ...(settings?.backupEveryMs === undefined
        ? {
            nextStep: 'Set a backup interval, and apply the plan.',
            remedies: [{ kind: 'scheduleBackups', cluster: name }],
          }
        : {
            nextStep: 'Apply the plan if it has changes. Otherwise check why the nodes are not working.',
            remedies: [
              { kind: 'showPlan', cluster: name },
              { kind: 'showStatus', cluster: name },
            ],
          }),
    });
  // Nodes that this console does not hear may still be part of a quorum.
  if (working.length + members.filter(({ alive }) => alive === null).length < quorumSize)
    throw new FailureError({
      kind: 'backupFailed',
      message: `${name} has no quorum, which a backup requires.`,
      nextStep: 'Bring back the nodes that are not working.',
      remedies: [{ kind: 'showStatus', cluster: name }],
    });
  // A node with outdated settings might not encrypt the backup, or not upload it to the backup destination.
  const member = able.find(({ sample }) => (sample?.dutiesRevision ?? 0) >= (duties?.revision ?? 0));
  if (member !== undefined) return member;
  throw new FailureError({
    kind: 'backupFailed',
    message: `No working node of ${name} has the current backup settings.`,
    nextStep: 'Apply the plan, then test again.',
    remedies: [{ kind: 'applyPlan', cluster: name }],
  });
}

/** Waits until the node has taken a backup, sent it to the destination and read it back. Throws FailureError `backupFailed`. */
export async function requestBackup(
  { store, nodes }: Pick<LiveFleetContext, 'store' | 'nodes'>,
  { hostId, nodeId }: MemberStatus,
  { run, cluster }: { run: OperationRun; cluster: string },
) {
  const params = { nodeId, testId: run.operationId, timeoutMs: ASK_AGAIN_MS };
  for (;;) {
    run.signal.throwIfAborted();
    const answer = await nodes.agents.call(hostId, 'testBackup', params);
    if (answer.state === 'taken') return answer;
    if (answer.state === 'failed')
      throw new FailureError({
        kind: 'backupFailed',
        host: store.getHost(hostId)?.name ?? null,
        message: answer.reason,
        nextStep: answer.nextStep ?? 'Fix the cause or correct the backup settings, then test again.',
        ...missingSettingAdvice(answer.lack, cluster),
      });
  }
}

/** Throws FailureError `notFound`, `backupFailed`. */
export function testBackup(deps: LiveFleetContext, clusterId: string): Operation {
  const { store, operations, nodes, audit } = deps;
  const { name, duties } = store.cluster(clusterId);
  const refusal = frozenBackupRefusal(store, store.cluster(clusterId));
  if (refusal) throw refusal;
  const tester = chooseBackupTester(nodes.status(clusterId));
  const { hostId } = tester;
  const host = store.getHost(hostId)?.name ?? null;
  const test = async (run: OperationRun) => {
    let outcome = '';
    await run.step({ hostId, host, step: 'Back up' }, async () => {
      const answer = await requestBackup(deps, tester, { run, cluster: name });
      const { note } = answer;
      const where = duties?.backups?.store;
      const sent = where === undefined ? '' : `, sent to ${formatBackupDestination(where)}`;
      outcome = `${note.name} was taken by ${note.nodeName} up to revision ${note.revision}${sent} and read back: ${formatBytes(note.snapshotBytes)}.`;
      if (answer.isOnOwnDisk && where?.kind === 'folder')
        outcome = `Warning: ${describeLocalDiskRisk(where.path)} ${MOUNT_SHARE_ADVICE} ${outcome}`;
      else if (answer.verifiedBy !== undefined) outcome += ` ${answer.verifiedBy} has verified it from its own host.`;
      else if (where !== undefined)
        outcome += ' It is unverified, because no second host has confirmed the destination.';
      if (answer.warning !== undefined) outcome += ` Warning: ${answer.warning}`;
      return { state: 'succeeded', detail: `from ${note.nodeName}` };
    });
    return outcome;
  };
  const about = { kind: 'clusterBackup', title: `Test the backups of ${name}` } as const;
  // Has no cluster id, because that would block other operations on the cluster.
  return operations.begin(about, (run) =>
    audit.of({ ...about, operationId: run.operationId, cluster: name, why: null, plan: null }, () => test(run)),
  );
}
