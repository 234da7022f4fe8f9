import { expect, it } from 'vitest';
import type { StoredReseedRequest, StoredCluster, StoredMember } from '../../../state/store/records.ts';
import type { ClusterStepContext } from '../../install/cluster/rollout.ts';
import { classifyAttempt } from './attempt.ts';
import { type DiskExample, interruptedAttempt, surveyedNodes } from './attempt-under-test.ts';
import { abandonGenerationChange, cannotAbandonError, previewAbandonGeneration } from './abandon.ts';

const generation = { number: 2, startedAtUnixMs: 1, nextMemberSlot: 4 };
const fenced = [1, 2].map((slot) => ({ nodeId: `n-${slot}`, didRun: slot === 1 }));
const members = [1, 2, 3].map((slot) => ({ nodeId: `n-${slot}` }) as StoredMember);

/** `hasServed` missing: the generation has not begun. */
function planOf({ hasServed }: { hasServed?: boolean }) {
  const order = { command: { kind: 'restore' }, generation, fenced, before: {} } as unknown as StoredReseedRequest;
  const begun = hasServed !== undefined && { generation, beginnings: [{ hasServed, seed: { slot: 40 } }] };
  const cluster = { clusterId: 'c-1', name: 'orders', lifecycle: 'incomplete', order, ...begun } as StoredCluster;
  return abandonGenerationChange.plan({ clusterId: 'c-1', order }, { cluster, members });
}

it('a refusal to abandon an unfinished restore or recovery says how to continue without the unreachable hosts', () => {
  const routesOf = (kind: string, disks: Record<number, DiskExample>) => {
    const cluster = interruptedAttempt({ command: { kind } });
    const state = classifyAttempt(cluster, surveyedNodes(disks));
    return cannotAbandonError({ cluster, members }, cluster.order!, state).failure.remedies?.map((one) => one.kind);
  };
  expect(routesOf('restore', { 1: { chosenUpTo: 41 } })).toEqual(['continueChange']);
  expect(routesOf('restore', { 2: 'away' })).toEqual(['checkHosts', 'continueChange']);
  expect(routesOf('restore', { 1: 'wiped', 2: 'away' })).toEqual(['checkHosts', 'recoverCluster']);
  expect(routesOf('recover', { 1: 'wiped', 2: 'away' })).toEqual(['checkHosts', 'continueChange']);
});

it('abandoning an unfinished restore checks for new writes before and after stopping the nodes, and only then puts the old data back', () => {
  const stages = (hasServed?: boolean) =>
    planOf(hasServed === undefined ? {} : { hasServed }).steps.flatMap(
      ({ title }) => /^(Check(?=.* writes)|Stop|Restore)/.exec(title)?.[0] ?? [],
    );
  expect(stages(false)).toEqual(['Check', 'Stop', 'Check', 'Restore']);
  expect(stages()).toEqual(['Check', 'Restore']);
});

it('abandoning a restore rolls back and starts the nodes whose old data it never disabled only if the restored cluster has begun to run', async () => {
  const nodesOf = async (verb: string, given: Parameters<typeof planOf>[0]) => {
    const asked: string[] = [];
    const store = { getMember: (nodeId: string) => (asked.push(nodeId), null) };
    const work = { deps: { store }, run: { signal: new AbortController().signal } } as unknown as ClusterStepContext;
    await planOf(given)
      .steps.findLast(({ title }) => title.startsWith(verb))
      ?.run(work);
    return asked;
  };
  expect(await nodesOf('Restore', {})).toEqual(['n-1', 'n-2']);
  expect(await nodesOf('Restore', { hasServed: false })).toEqual(['n-1', 'n-2', 'n-3']);
  expect(await nodesOf('Start', { hasServed: false })).toEqual(['n-1', 'n-3']);
});

it('the preview of abandoning a restore lists a step that stops the nodes only if the restored cluster has begun to run', () => {
  const verbs = [{}, { hasServed: false }].map((given) =>
    previewAbandonGeneration(planOf(given).cluster)
      .map((line) => line.split(' ')[0])
      .join(),
  );
  expect(verbs).toEqual(['restore,start', 'stop,restore,start']);
});
