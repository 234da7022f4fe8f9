/** Gives a host the runtime that reads its data, and nothing else. A reinstalled host has none. */
import { consoleIdOf } from '../../../state/audit/this-console.ts';
import type { OperationStepResult } from '../../../state/operations/operations.ts';
import { createTransferReporter } from '../../../state/operations/transfer.ts';
import type { StoredMember } from '../../../state/store/records.ts';
import { withThisBuildVersions } from '../../install/cluster/planning.ts';
import type { ClusterStepContext } from '../../install/cluster/rollout.ts';
import { stepNameOnHost } from '../../install/host/host-apply.ts';
import { scriptFailure } from '../../install/host/script-failure.ts';
import { applyHostSteps } from '../../install/host/step-script.ts';
import { programResources } from '../../install/plan/desired.ts';
import type { HostStep } from '../../install/plan/host-plan.ts';
import { connectToNodeHost } from './read-folder.ts';

/** Throws SshError, FailureError. */
export function installRuntime({ deps, cluster, claim, run, log }: ClusterStepContext, member: StoredMember) {
  return run.step(
    stepNameOnHost(deps.hosts.get(member.hostId), 'Install the runtime'),
    async (report): Promise<OperationStepResult> => {
      const { signal } = run;
      const { architecture } = (await deps.port.gather(member.hostId, signal, { again: true })).facts;
      const on = await connectToNodeHost(deps, { cluster, member }, signal);
      const { place, login } = on;
      const call = { login, signal, log, what: 'install the runtime', host: on.host.name };
      const shipped = await deps.uploader.describe(architecture, call.host);
      const wanted = programResources({ place, shipped, cluster: withThisBuildVersions(deps, cluster) });
      const resources = wanted.filter(({ phase }) => phase === 'Runtime');
      const steps = resources.flatMap((resource): HostStep[] =>
        resource.kind === 'folder' ? [{ resource, change: 'create', diff: null, why: 'it is missing' }] : [],
      );
      const at = { place: place.name, runDir: place.node(member.nodeId).runDir, fence: claim.guardOn(on) };
      await deps.port
        .run(applyHostSteps, { ...at, steps }, call)
        .catch((error: unknown) => Promise.reject(scriptFailure(error, call)));
      const upload = {
        ...call,
        architecture,
        seedPath: null,
        consoleId: consoleIdOf(deps.store),
        onProgress: createTransferReporter(report),
      };
      for (const resource of resources)
        if (resource.kind === 'shipped') await deps.uploader.ship(deps.port, resource, upload);
      return { state: 'succeeded', detail: `to read ${on.dataDir}` };
    },
  );
}
