import { implement } from '@orpc/server';
import { CONSOLE_MEMBER_SLOT } from '../../../../cluster-node/shared/contract/clients/client-service.ts';
import { isProbeFailure } from '../../../../cluster-node/shared/contract/clients/probes.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { proberName } from '../../../../cluster-node/shared/judgement/client-words.ts';
import { probeCalls } from '../../../contract/monitoring/probes.ts';
import type { LiveFleetContext } from '../live/context.ts';
import { memberNameLookup } from '../status/cluster-status.ts';
import type { PortProbes } from './port-probes.ts';

const os = implement(probeCalls);

interface ProbeCallDeps extends LiveFleetContext {
  readonly probes: PortProbes;
}

export function probeHandlers(deps: ProbeCallDeps) {
  return os.router({
    settle: os.settle.handler(({ input }) => deps.probes.settle(input?.clusterId).then(() => ({}))),
    unwatch: os.unwatch.handler(async ({ input: { clusterId, why } }) => {
      const { name: cluster } = deps.nodes.status(clusterId).cluster;
      const act = {
        kind: 'portsUnwatch',
        title: `Stop monitoring the closed client ports of ${cluster}`,
        cluster,
        why,
      };
      const say = (paths: string[]) => (paths.length === 0 ? 'no path was broken' : formatList(paths));
      return { paths: await deps.audit.act(act, () => unwatch(deps, clusterId), say) };
    }),
  });
}

async function unwatch({ probes, agents, nodes }: ProbeCallDeps, clusterId: string): Promise<string[]> {
  await probes.settle(clusterId);
  const now = nodes.status(clusterId);
  const nameOf = memberNameLookup(now);
  const named = (from: number, slots: readonly number[]) =>
    slots.map((to) => `from ${proberName(from, nameOf)} to ${nameOf(to)}`);
  const ofNodes = await Promise.all(
    now.members
      .filter(({ sample }) => sample?.serving.probes.some(({ state }) => isProbeFailure(state)))
      .map(async ({ hostId, nodeId, memberSlot }) =>
        named(memberSlot, (await agents.call(hostId, 'unwatchPorts', { nodeId })).memberSlots),
      ),
  );
  return [...ofNodes.flat(), ...named(CONSOLE_MEMBER_SLOT, probes.unwatchBroken(clusterId))];
}
