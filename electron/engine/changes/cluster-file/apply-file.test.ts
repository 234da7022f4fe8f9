import { describe, expect, it } from 'vitest';
import type { ApplyClusterFileRequest } from '../../../contract/changes/cluster-files.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { nodeDeletionRisk } from '../members/members.ts';
import { callFailure, fleetContext } from '../runner/fleet-under-test.ts';
import type { AcceptedRisks } from '../runner/risks.ts';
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
  return { text: '', source: 'orders.yaml', plan };
}

describe("applying a cluster's declarative YAML file is refused", () => {
  const step = (more: Partial<ClusterFilePlanStep>): ClusterFilePlanStep => ({
    title: 'Change',
    begin: async () => [],
    ...more,
  });
  const obstacle = (facts: ClusterFileFacts, accepted: AcceptedRisks = [], order = orderFor(facts)) =>
    callFailure(applyClusterFileChange.plan(order, facts), undefined, accepted);
  const withObjectionsOf = (...steps: ClusterFilePlanStep[]) => factsOf(steps, { objections: steps });
  const deleting = (name: string) => step({ risks: [nodeDeletionRisk(name)] });
  const outage = { kind: 'outage', text: 'Writes stop.' } as const;

  it('until the deletion of each node is confirmed with its name', () => {
    const facts = withObjectionsOf(deleting('node-1'), step({}), deleting('node-3'));
    expect(obstacle(facts, [outage])).toMatchObject({ kind: 'notConfirmed', nextStep: 'Type node-1 to confirm.' });
    expect(obstacle(facts, ['node-1', 'node-2', 'orders'].map(nodeDeletionRisk))).toMatchObject({
      kind: 'notConfirmed',
      nextStep: 'Type node-3 to confirm.',
    });
    expect(obstacle(facts, ['node-3', 'node-1'].map(nodeDeletionRisk))).toBeUndefined();
  });

  it('until the operator accepts the outage that any of its steps would cause', () => {
    const facts = withObjectionsOf(step({}), step({ stopsWrites: true, risks: [outage] }));
    expect(obstacle(facts)?.kind).toBe('notAgreed');
    expect(obstacle(facts, [outage])).toBeUndefined();
  });

  it.each([step({ title: 'Other' }), deleting('node-1'), step({ stopsWrites: true })])(
    'if a step has changed to %j since the plan was shown',
    (changed) => {
      const order = orderFor(withObjectionsOf(step({})));
      expect(obstacle(withObjectionsOf(changed), [nodeDeletionRisk('node-1'), outage], order)?.kind).toBe('stalePlan');
    },
  );

  it('while a host named in the file has not been registered with Synod', () => {
    const newHosts = [{ name: 'db1', login: 'ops@db1', fingerprint: null }];
    expect(obstacle(factsOf([], { newHosts }))?.kind).toBe('refused');
  });

  it('if the preview found reasons against it, all of which the error lists', async () => {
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
  "a host that the first step skips makes applying a cluster's YAML file fail only if the cluster stays incomplete (it is %s)",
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
  "if a step of applying a cluster's YAML file fails with $kind on a host that is $host, the next step still runs: $goesOn",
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
