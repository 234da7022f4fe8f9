/** A file's change of a host, through the real host change, up to where the cluster would follow. */
import pLimit from 'p-limit';
import { expect, it, vi } from 'vitest';
import { storedHostSchema } from '../../state/store/records.ts';
import { ScriptedCluster } from '../actions/cluster-under-test.ts';
import { nodes as members } from '../install/cluster/nodes-under-test.ts';
import { currentConsent } from '../runner/consent.ts';
import { fleetContext, storedExample } from '../runner/fleet-under-test.ts';
import type { ClusterFileHost } from './file-hosts.ts';
import { planFleetHostSteps } from './host-steps.ts';
import type { ClusterFileDeps, ClusterFileApplyContext } from './parts.ts';

vi.mock(import('../runner/runner.ts'), async (original) => {
  const real = await original();
  const beginChange = (...given: Parameters<typeof real.beginChange>) =>
    given[1].name === 'followHost' ? undefined : real.beginChange(...given);
  return { ...real, beginChange: beginChange as typeof real.beginChange };
});
vi.mock('../install/plan/address-fitness.ts', () => ({ addressFindings: () => [] }));

const { member, host } = members[0]!;
const { clusterId, address } = member;
const login = { address, port: 22, user: 'ops', auth: { kind: 'agent' } };
const stored = storedHostSchema.parse({
  ...host,
  ...login,
  origin: 'operator',
  addedAtUnixMs: 0,
  facts: null,
  place: null,
});

/** Moves the host under a plan that was shown in this generation. The change by which the cluster follows never runs. */
async function move(generation: number) {
  const { store, ...context } = fleetContext();
  store.putHost(stored);
  store.putCluster(storedExample);
  store.putMember(member);
  const nodes = new ScriptedCluster({ voters: 3 });
  const deps = {
    ...context,
    store,
    nodes,
    resources: {},
    recentClientsOf: () => ({ clients: [], runningNodeIds: [], isComplete: true, doubts: [] }),
    calls: { changes: { preview: () => ({ consents: [{ ...currentConsent(nodes.status()), generation }] }) } },
    hostChanges: pLimit(1),
    privileges: { forget() {} },
    agents: { expectLoss() {} },
    keysOf: () => ({ authorityHere: () => ({ pair: {} }), issuer: () => null }),
    hosts: {
      get: () => stored,
      gathered: () => null,
      tryOut: () => ({ facts: { home: '/home/ops' } }),
      move: (_id: string, _wanted: unknown, { also }: { also: () => void }) => also(),
    },
  } as unknown as ClusterFileDeps;
  const wanted = { entry: {}, stored, login: { ...stored, address: '192.0.2.99' } } as unknown as ClusterFileHost;
  const [step] = await planFleetHostSteps(deps, [wanted], clusterId);
  await step?.begin({ deps, asPart: {} } as ClusterFileApplyContext);
  return store.cluster(clusterId);
}

it("changing a host through a cluster's YAML file is refused if the cluster has changed since the operator confirmed the preview", async () => {
  await expect(move(2)).rejects.toMatchObject({ failure: { kind: 'consentOutdated' } });
});

it("changing a host through a cluster's YAML file marks the cluster as incomplete until the change has been applied to its nodes", async () => {
  expect(await move(1)).toMatchObject({ lifecycle: 'incomplete', wasProvisioned: true });
});
