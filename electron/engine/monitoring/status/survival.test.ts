import { expect, it } from 'vitest';
import { type Labels, parseLabelList } from '../../../contract/model/labels.ts';
import { actionConsequenceOf } from '../../changes/actions/consequence.ts';
import { membershipConsequencesOf } from '../../changes/members/consequences.ts';
import { foundingMemberFields } from '../../state/store/records.ts';
import { clusterStatusOf } from './cluster-status.ts';
import type { ObservedCluster } from './observed-cluster.ts';
import { type Example, nodeIdOf, observedExample } from './observed-under-test.ts';
import { clusterView } from './views.ts';

const down = { service: { state: 'stopped', pid: null }, sample: false } as const;

/** One voter for each text of labels. */
function labelled(labels: readonly string[], example: Partial<Example> = {}, leaderSite?: string): ObservedCluster {
  const observed = observedExample({ voters: labels.length, ...example });
  const hosts = new Map(observed.hosts);
  for (const [at, [id, host]] of [...hosts].entries())
    hosts.set(id, { ...host, labels: parseLabelList(labels[at]!) as Labels });
  return { ...observed, hosts, cluster: { ...observed.cluster, settings: leaderSite ? { leaderSite } : {} } };
}
const racks = (values: string) => values.split(' ').map((value) => (value === '-' ? '' : `rack=${value}`));

it.for<[string, Partial<Example>, string | undefined]>([
  ['- - -', {}, undefined],
  ['a b c', {}, 'Writes survive the loss of any one rack.'],
  ['a a b', {}, 'The loss of rack a stops writes.'],
  ['a a b b', {}, 'The loss of rack a or b stops writes.'],
  ['a a b b c', {}, 'Writes survive the loss of any one rack.'],
  ['a a b b c', { change: { 3: down } }, 'The loss of rack a stops writes.'],
  ['a a b b c', { partition: [[1, 2, 4, 5], [3]] }, 'The loss of rack a stops writes.'],
  ['a b -', {}, 'It is unknown whether the loss of rack a or b stops writes: host-3 has no rack label.'],
  ['a a -', {}, 'The loss of rack a stops writes.'],
  ['a b c d -', {}, 'Writes survive the loss of any one rack.'],
  [
    'a a b b c',
    { change: { 3: { never: true } } },
    'It is unknown whether the loss of rack a stops writes: host-3 is not reporting.',
  ],
  ['a b c', { change: { 2: down, 3: down } }, undefined],
])('the status predicts the effect of losing a rack, for the racks "%s" with %j', ([values, example, text]) => {
  expect(clusterView(labelled(racks(values), example)).survival?.[0]?.text).toBe(text);
});

it("a placement of nodes that cannot survive the loss of a rack does not lower the cluster's reported health", () => {
  expect(clusterView(labelled(racks('a a a'), {}, 'nowhere')).health).toEqual(
    clusterView(labelled(racks('- - -'))).health,
  );
});

it('the preview of an action warns if the loss of one rack would stop writes afterwards', () => {
  const observed = labelled(racks('a a b b c'));
  const { warnings } = actionConsequenceOf(observed, {
    kind: 'nodeStop',
    clusterId: 'c-00000001',
    nodeId: nodeIdOf(3),
  });
  expect(warnings).toContain('Afterwards the loss of rack a stops writes.');
});

it('the preview of a node replacement warns if the loss of one rack would stop writes afterwards', () => {
  const status = clusterStatusOf(labelled(racks('a b c')));
  const at = { clusterId: 'c-00000001', dataFolder: null };
  const replacedIn = (rack: string) =>
    membershipConsequencesOf({
      change: { kind: 'replace', ...at, nodeId: nodeIdOf(3), hostId: 'h-00000009', peerPort: null, clientPort: null },
      status,
      member: { ...status.members[2]!, ...foundingMemberFields, ...at },
      begun: null,
      hosts: { coming: 'host-9', present: 'host-3' },
      comingLabels: { rack },
      unfit: [],
    });
  expect(replacedIn('a').warnings).toContain('Afterwards the loss of rack a stops writes.');
  expect(replacedIn('c').survival).toMatchObject([{ stopsWrites: [], unknown: [] }]);
});

it('the status says why the leader is outside the location that is configured as preferred for leaders', () => {
  const reported = (isInSite: boolean) =>
    ({ sample: { leaderSite: { site: 'a', isInSite, obstacle: { kind: 'chosen' } } } }) as const;
  const change = { 1: reported(false), 2: reported(false), 3: reported(true) };
  const viewOf = (...sites: string[]) =>
    clusterView(
      labelled(
        sites.map((site) => `site=${site}`),
        { change },
        'a',
      ),
    ).leaderSite;
  expect(viewOf('b', 'b', 'a')).toMatchObject({
    isThere: false,
    text: expect.stringContaining('An operator transferred'),
  });
  expect(viewOf('b', 'a', 'a')).toMatchObject({
    text: expect.stringContaining('changed for node-2'),
    remedies: [{ kind: 'applyPlan' }],
  });
  expect(viewOf('b', 'b', 'b')?.text).toContain('no host of the cluster has the label site=a');
});
