/** Gives a host the runtime that reads its data, and nothing else. A reinstalled host has none. */
import { consoleIdOf } from '../../state/audit/this-console.ts';
import type { StepResult } from '../../state/operations/operations.ts';
import { transferReport } from '../../state/operations/transfer.ts';
import type { StoredMember } from '../../state/store/records.ts';
import { withVersions } from '../install/cluster/planning.ts';
import type { ClusterStepContext } from '../install/cluster/rollout.ts';
import { stepName } from '../install/host/host-apply.ts';
import { scriptFailure } from '../install/host/script-failure.ts';
import { applySteps } from '../install/host/step-script.ts';
import { programResources } from '../install/plan/desired.ts';
import type { HostStep } from '../install/plan/host-plan.ts';
import { connectToNodeHost } from './read-folder.ts';

/** Throws SshError, FailureError. */
export function installRuntime({ parts, cluster, claim, run, log }: ClusterStepContext, member: StoredMember) {
  return run.step(
    stepName(parts.hosts.get(member.hostId), 'Install the runtime'),
    async (report): Promise<StepResult> => {
      const { signal } = run;
      const { architecture } = (await parts.port.gather(member.hostId, signal, { again: true })).facts;
      const on = await connectToNodeHost(parts, { cluster, member }, signal);
      const { place, login } = on;
      const call = { login, signal, log, what: 'install the runtime', host: on.host.name };
      const shipped = await parts.uploader.describe(architecture, call.host);
      const wanted = programResources({ place, shipped, cluster: withVersions(parts, cluster) });
      const resources = wanted.filter(({ phase }) => phase === 'Runtime');
      const steps = resources.flatMap((resource): HostStep[] =>
        resource.kind === 'folder' ? [{ resource, change: 'create', diff: null, why: 'it is missing' }] : [],
      );
      const at = { place: place.name, runDir: place.node(member.nodeId).runDir, fence: claim.guardOn(on) };
      await parts.port
        .run(applySteps, { ...at, steps }, call)
        .catch((error: unknown) => Promise.reject(scriptFailure(error, call)));
      const upload = {
        ...call,
        architecture,
        seedPath: null,
        consoleId: consoleIdOf(parts.store),
        onProgress: transferReport(report),
      };
      for (const resource of resources)
        if (resource.kind === 'shipped') await parts.uploader.ship(parts.port, resource, upload);
      return { state: 'succeeded', detail: `to read ${on.dataDir}` };
    },
  );
}
