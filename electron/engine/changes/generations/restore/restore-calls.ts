import { implement } from '@orpc/server';
import { type InPlaceRestoreRequest, type RestorePreview, restoreCalls } from '../../../../contract/changes/restore.ts';
import { mapStreamErrors } from '../../../state/failures/failed-calls.ts';
import type { ProvisioningDeps } from '../../install/cluster/rollout.ts';
import { planChange } from '../../runner/admission.ts';
import { refuseIfConflicting } from '../../runner/conflicts.ts';
import { beginChange } from '../../runner/runner.ts';
import type { ChangeCalls } from '../../runner/change-calls.ts';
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
    setAside: os.setAside.handler(({ input }) => findOldGenerationData(deps, deps.store.cluster(input.clusterId))),
  });
}

export const restoreInPlaceCalls: ChangeCalls<InPlaceRestoreRequest, ProvisioningDeps, RestorePreview> = {
  async preview(deps, request, signal) {
    const order = { ...request, isPreview: true, signal } as const;
    return restorePreviewOf(order, (await planChange(deps, restoreChange, { order })).facts);
  },
  async begin(deps, request) {
    const { clusterId } = request.order;
    // Check first. Otherwise the error would name a running change's side effects, such as data not yet set aside.
    refuseIfConflicting(deps.operations, { cluster: deps.store.cluster(clusterId) });
    return beginChange(deps, restoreChange, request);
  },
};
