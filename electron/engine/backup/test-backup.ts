/** Asks a node to take a scheduled backup now, so that an operator sees whether the settings work. */
import { locationOf } from '../../../cluster-node/contract/backups.ts';
import { formatBytes } from '../../../cluster-node/contract/wording.ts';
import type { Operation } from '../../contract/model.ts';
import type { NodePort } from '../actions/node-port.ts';
import { FailureError } from '../failures/failure.ts';
import type { Operations } from '../operations/operations.ts';
import type { FleetStore } from '../store/store.ts';

export interface TestParts {
  readonly store: FleetStore;
  readonly operations: Operations;
  readonly nodes: Pick<NodePort, 'status' | 'agents'>;
}

const ASK_AGAIN_MS = 3000;

/** Throws FailureError `notFound`, `backupFailed`. */
export function testBackup({ store, operations, nodes }: TestParts, clusterId: string): Operation {
  const { name, settings, duties } = store.cluster(clusterId);
  const { members, working, leader } = nodes.status(clusterId);
  const leads = (memberSlot: number) => Number(memberSlot === leader?.memberSlot);
  const [member] = members
    .filter(({ memberSlot, sample }) => working.includes(memberSlot) && sample?.backups !== undefined)
    .sort((a, b) => leads(a.memberSlot) - leads(b.memberSlot));
  if (member === undefined)
    throw new FailureError({
      kind: 'backupFailed',
      message: `No working node of ${name} takes backups.`,
      ...(settings?.backupEveryMs === undefined
        ? {
            nextStep: 'Set how often they are taken, and apply the plan.',
            remedies: [{ kind: 'scheduleBackups', cluster: name }],
          }
        : {
            nextStep: 'Apply the plan if it has changes. Otherwise see why the nodes do not work.',
            remedies: [
              { kind: 'showPlan', cluster: name },
              { kind: 'showStatus', cluster: name },
            ],
          }),
    });
  const { hostId, nodeId } = member;
  const host = store.getHost(hostId)?.name ?? null;
  // Has no cluster id, because that would block other operations on the cluster.
  return operations.begin({ kind: 'clusterBackup', title: `Test the backups of ${name}` }, async (run) => {
    let outcome = '';
    await run.step({ hostId, host, step: 'Back up' }, async () => {
      const params = { nodeId, testId: run.operationId, timeoutMs: ASK_AGAIN_MS };
      for (;;) {
        run.signal.throwIfAborted();
        const answer = await nodes.agents.call(hostId, 'testBackup', params);
        if (answer.state === 'running') continue;
        if (answer.state === 'failed')
          throw new FailureError({
            kind: 'backupFailed',
            host,
            message: answer.reason,
            nextStep: 'Remove the cause or correct the settings of the backups, then test again.',
          });
        const { note } = answer;
        const where = duties?.backups?.store;
        const sent = where === undefined ? '' : `, sent to ${locationOf(where)}`;
        outcome = `${note.name} was taken by ${note.nodeName} up to revision ${note.revision}${sent} and read back: ${formatBytes(note.fileBytes)}.`;
        return { state: 'succeeded', detail: `from ${note.nodeName}` };
      }
    });
    return outcome;
  });
}
