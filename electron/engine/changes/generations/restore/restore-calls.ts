import { implement } from '@orpc/server';
import { fromRestoreConsent } from '../../../../contract/changes/consent.ts';
import { restoreCalls } from '../../../../contract/changes/restore.ts';
import { mapStreamErrors } from '../../../state/failures/failed-calls.ts';
import type { ProvisioningDeps } from '../../install/cluster/rollout.ts';
import { planChange } from '../../runner/admission.ts';
import { refuseIfConflicting } from '../../runner/conflicts.ts';
import { beginChange } from '../../runner/runner.ts';
import { deleteOldGenerationsChange } from './delete-set-aside.ts';
import { recordRestoreRun } from './point-in-time/unfinished.ts';
import { lastRehearsals } from './point-in-time/last-rehearsals.ts';
import type { PointInTimeRestores } from './point-in-time/restores.ts';
import { restorePreviewOf, restoreChange } from './restore.ts';
import { findOldGenerationData } from './set-aside-data.ts';

const os = implement(restoreCalls);

export function restoreHandlers(deps: ProvisioningDeps, restorePoints: PointInTimeRestores) {
  return os.router({
    replay: os.replay.handler(({ input, signal }) => mapStreamErrors(restorePoints.replay(input, signal))),
    rehearse: os.rehearse.handler(({ input, signal }) => mapStreamErrors(restorePoints.rehearse(input, signal))),
    lastRehearsals: os.lastRehearsals.handler(({ input }) => lastRehearsals(deps, input.clusterId)),
    preview: os.preview.handler(async ({ input }) => {
      const order = { ...input, isPreview: true } as const;
      return restorePreviewOf(order, (await planChange(deps, restoreChange, { order })).facts);
    }),
    run: os.run.handler(async ({ input: { confirmName, why, acceptDowngrade, ...order } }) => {
      // Check first. Otherwise the error would name a running change's side effects, such as data not yet set aside.
      refuseIfConflicting(deps.operations, { cluster: deps.store.cluster(order.clusterId) });
      const consent = order.consent && fromRestoreConsent(order.clusterId, order.consent);
      const operation = await beginChange(deps, restoreChange, { order, confirmName, why, consent, acceptDowngrade });
      const name = (order.source.kind === 'backup' && order.source.name) || '';
      recordRestoreRun(deps, order.clusterId, { name, operationId: operation.operationId });
      return operation;
    }),
    setAside: os.setAside.handler(({ input }) => findOldGenerationData(deps, deps.store.cluster(input.clusterId))),
    deleteSetAside: os.deleteSetAside.handler(({ input: { confirmName, why, ...order } }) => {
      refuseIfConflicting(deps.operations, { cluster: deps.store.cluster(order.clusterId) });
      return beginChange(deps, deleteOldGenerationsChange, { order, confirmName, why });
    }),
  });
}
