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

it('nodes that report different settings are named with their values, and the next step is an apply', () => {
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

it("nodes whose certificates have different additional names are named, but a node's address is no such name", () => {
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

it('a node that does not report its settings is not diagnosed as having different ones', () => {
  expect(diagnosesOf(statusWith(large, null, large))).toEqual([]);
});

it('settings that differ during a running change are not diagnosed', () => {
  expect(diagnosesOf({ ...statusWith(large, {}, {}), runningChange: 'Apply to orders' })).toEqual([]);
});

it.each([
  ['provisioned', large, undefined],
  ['incomplete', {}, undefined],
  ['incomplete', null, undefined],
  ['incomplete', large, large.maxRequestBytes],
] as const)(
  "a single node's settings, in a %s cluster whose leader has %j, have the request limit %s",
  (lifecycle, ofLeader, limit) => {
    const status = statusWith(ofLeader, {}, {});
    const stored = storedClusterSchema.parse({ ...status.cluster, runtimeVersion: '24', releaseVersion: 'now' });
    const cluster = { ...stored, lifecycle, settings: large, lastApplied: { ...timeouts, settings: {} } };
    expect(withSettingsInForce(cluster, status).settings?.maxRequestBytes).toBe(limit);
  },
);
