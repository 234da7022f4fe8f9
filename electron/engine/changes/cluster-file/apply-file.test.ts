import { describe, expect, it } from 'vitest';
import type { ApplyClusterFileRequest } from '../../../contract/changes/cluster-files.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { callFailure, fleetContext } from '../runner/fleet-under-test.ts';
import { beginChange } from '../runner/runner.ts';
import { applyClusterFileChange } from './apply-file.ts';
import type { ClusterFileDeps, ClusterFilePlanStep } from './parts.ts';
import { type ClusterFileFacts, clusterFilePlanOf } from './plan-file.ts';
import { readClusterFile } from './read-file.ts';

const { file } = readClusterFile('name: orders\nhosts: [db1]', 'orders.yaml');

function factsOf(steps: ClusterFilePlanStep[], more: Partial<ClusterFileFacts> = {}): ClusterFileFacts {
  return {
    file,
    clientCas: [],
    cluster: null,
    newHosts: [],
    steps,
    onHosts: null,
    survival: [],
    objections: [],
    ...more,
  };
}

function orderFor(facts: ClusterFileFacts): ApplyClusterFileRequest {
  const plan = clusterFilePlanOf(facts).hash ?? '';
  return { text: '', source: 'orders.yaml', plan, confirmNames: [], acceptOutage: false, why: null };
}

describe('the plan of a file is not carried out', () => {
  const step = (more: Partial<ClusterFilePlanStep>): ClusterFilePlanStep => ({
    title: 'Change',
    begin: async () => [],
    ...more,
  });
  const obstacle = (facts: ClusterFileFacts, given: Partial<ApplyClusterFileRequest> = {}) =>
    callFailure(applyClusterFileChange.plan({ ...orderFor(facts), ...given }, facts));

  it('until each node that it deletes is named', () => {
    const facts = factsOf([step({ deletes: 'node-1' }), step({}), step({ deletes: 'node-3' })]);
    expect(obstacle(facts, { acceptOutage: true })).toMatchObject({
      kind: 'notConfirmed',
      nextStep: 'Type node-1 and node-3 to confirm.',
    });
    expect(obstacle(facts, { confirmNames: ['node-1', 'node-2', 'orders'] })).toMatchObject({
      kind: 'notConfirmed',
      nextStep: 'Type node-3 to confirm.',
    });
    expect(obstacle(facts, { confirmNames: ['node-3', 'node-1'] })).toBeUndefined();
  });

  it('until the outage of any step is accepted', () => {
    const facts = factsOf([step({}), step({ stopsWrites: true })]);
    expect(obstacle(facts)?.kind).toBe('notAgreed');
    expect(obstacle(facts, { acceptOutage: true })).toBeUndefined();
  });

  it.each<Partial<ClusterFilePlanStep>>([{ title: 'Other' }, { deletes: 'node-1' }, { stopsWrites: true }])(
    'if a step has become %o since it was shown',
    (more) => {
      const { plan } = orderFor(factsOf([step({})]));
      const order = { plan, confirmNames: ['node-1'], acceptOutage: true };
      expect(obstacle(factsOf([step(more)]), order)?.kind).toBe('stalePlan');
    },
  );

  it('while the fleet lacks a host', () => {
    const newHosts = [{ name: 'db1', login: 'ops@db1', fingerprint: null }];
    expect(obstacle(factsOf([], { newHosts }))?.kind).toBe('refused');
  });

  it('with refusals', async () => {
    const remedies = [{ kind: 'importCa', ca: 'corp' }] as const;
    const facts = factsOf([step({})], { objections: [{ refusals: ['No.'], remedies }, { refusals: ['Never.'] }] });
    await expect(apply(facts, fleetContext())).rejects.toMatchObject({
      failure: { kind: 'refused', message: 'No. Never.', remedies },
    });
  });
});

function apply(facts: ClusterFileFacts, deps: object) {
  return beginChange(
    deps as ClusterFileDeps,
    { ...applyClusterFileChange, observe: () => facts },
    { order: orderFor(facts) },
  );
}

it.for([
  ['incomplete', { state: 'failed', failure: { kind: 'hostsLeft' } }],
  ['provisioned', { state: 'succeeded' }],
] as const)(
  'a host that the first step leaves out counts if the last leaves the cluster %s',
  async ([lifecycle, end]) => {
    const context = fleetContext();
    const { operations } = context;
    const step = (title: string, body: () => Promise<string>): ClusterFilePlanStep => ({
      title,
      begin: async () => [operations.begin({ kind: 'clusterCreate', title, clusterId: 'c-aaaaaaaa' }, body)],
    });
    const left = new FailureError({ kind: 'hostsLeft', message: 'db3 does not respond.', nextStep: 'Bring it back.' });
    const facts = factsOf([step('Move db1', () => Promise.reject(left)), step('Later', async () => 'Done.')]);

    const { operationId } = await apply(facts, {
      ...context,
      store: { listClusters: () => [], getCluster: () => ({ lifecycle }) },
    });

    expect(await operations.settled(operationId)).toMatchObject({ ...end, steps: [{}, { state: 'succeeded' }] });
  },
);

it.for([
  { kind: 'noQuorum', host: 'away', isDuty: false, goesOn: false },
  { kind: 'notCleaned', host: 'away', isDuty: false, goesOn: true },
  { kind: 'notCleaned', host: 'reachable', isDuty: false, goesOn: false },
  { kind: 'hostsLeft', host: 'away', isDuty: true, goesOn: false },
] as const)(
  'after $kind on a host that is $host, the next step runs: $goesOn',
  async ({ kind, host, isDuty, goesOn }) => {
    const context = fleetContext();
    const { operations } = context;
    const fail = () => Promise.reject(new FailureError({ kind, host, message: 'No.', nextStep: 'Look.' }));
    let hasRun = false;
    const facts = factsOf([
      { title: 'First', begin: async () => [operations.begin({ kind: 'membersChange', title: 'First' }, fail)] },
      { title: 'Next', ...(isDuty && { isDuty }), begin: async () => ((hasRun = true), []) },
    ]);
    const store = {
      listClusters: () => [],
      listHosts: () => ['reachable', 'away'].map((name) => ({ name, hostId: name })),
    };
    const hosts = { isReachable: (hostId: string) => hostId === 'reachable' };

    const { failure } = await operations.settled((await apply(facts, { ...context, store, hosts })).operationId);

    expect([hasRun, failure?.kind]).toEqual([goesOn, goesOn ? undefined : kind]);
  },
);
