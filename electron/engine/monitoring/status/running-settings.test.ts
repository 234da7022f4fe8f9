import { expect, it } from 'vitest';
import type { ClusterSettings } from '../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { clientAddressOf } from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { storedClusterSchema } from '../../state/store/records.ts';
import { clusterStatusOf } from './cluster-status.ts';
import { diagnosesOf } from './diagnoses.ts';
import { observedExample } from './observed-under-test.ts';
import { withSettingsInForce } from './running-settings.ts';

const timeouts = { heartbeatMs: 50, electionTimeoutMs: 300 };
const large = { maxRequestBytes: 4 * 2 ** 20 };

/** null: the node does not report its settings. The first node leads. */
function statusWith(...all: (ClusterSettings | null)[]) {
  const samples = all.map(
    (one, at) => [at + 1, { sample: { settings: one ? { ...timeouts, ...one } : undefined } }] as const,
  );
  return clusterStatusOf(observedExample({ voters: 3, change: Object.fromEntries(samples) }));
}

it('the status names nodes that run with different settings, with their values, and advises applying the configuration', () => {
  expect(diagnosesOf(statusWith(large, {}, {}))).toMatchObject([
    {
      kind: 'settingsDiffer',
      cause: expect.stringContaining(
        'largest request 1536KiB on node-2 and node-3, but largest request 4MiB on node-1',
      ),
      remedies: [{ kind: 'applyPlan' }],
    },
  ]);
});

it("the status names nodes whose certificates have different extra SANs, but does not count a node's address as one", () => {
  const causesWith = (otherNames: (ofOtherNode: string) => string[]) => {
    const { members, ...status } = statusWith({}, {}, {});
    const [first, second] = members.map(clientAddressOf);
    const named = members.map((member) => {
      const { sample } = member;
      if (sample === null || clientAddressOf(member) !== first) return member;
      return {
        ...member,
        sample: { ...sample, certificates: { ...sample.certificates, otherNames: otherNames(second ?? '') } },
      };
    });
    return diagnosesOf({ ...status, members: named }).map(({ cause }) => cause);
  };
  expect(causesWith(() => ['lb.example'])).toEqual([
    expect.stringContaining('additional names none on node-2 and node-3, but additional names lb.example on node-1'),
  ]);
  expect(causesWith((ofOtherNode) => [ofOtherNode])).toEqual([]);
});

it('the status does not say that a node runs with different settings if the node does not report them', () => {
  expect(diagnosesOf(statusWith(large, null, large))).toEqual([]);
});

it('the status does not report settings that differ between nodes while an administrative operation is running', () => {
  expect(diagnosesOf({ ...statusWith(large, {}, {}), runningChange: 'Apply to orders' })).toEqual([]);
});

it.each([
  ['provisioned', large, undefined],
  ['incomplete', {}, undefined],
  ['incomplete', null, undefined],
  ['incomplete', large, large.maxRequestBytes],
] as const)(
  'an operation on only some nodes of a %s cluster whose leader runs with %j uses the request size limit %s',
  (lifecycle, ofLeader, limit) => {
    const status = statusWith(ofLeader, {}, {});
    const stored = storedClusterSchema.parse({ ...status.cluster, runtimeVersion: '24', releaseVersion: 'now' });
    const cluster = { ...stored, lifecycle, settings: large, lastApplied: { ...timeouts, settings: {} } };
    expect(withSettingsInForce(cluster, status).settings?.maxRequestBytes).toBe(limit);
  },
);
