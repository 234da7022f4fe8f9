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

it('a refusal to abandon says how to continue without the hosts that are away', () => {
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

it('abandoning a generation checks for writes before and after stopping it, and only then restores the data', () => {
  const stages = (hasServed?: boolean) =>
    planOf(hasServed === undefined ? {} : { hasServed }).steps.flatMap(
      ({ title }) => /^(Check(?=.* writes)|Stop|Restore)/.exec(title)?.[0] ?? [],
    );
  expect(stages(false)).toEqual(['Check', 'Stop', 'Check', 'Restore']);
  expect(stages()).toEqual(['Check', 'Restore']);
});

it('abandoning restores and starts the nodes that were not fenced only if the new generation has begun', async () => {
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

it('the preview of abandoning a generation lists a stop only if the generation has begun', () => {
  const verbs = [{}, { hasServed: false }].map((given) =>
    previewAbandonGeneration(planOf(given).cluster)
      .map((line) => line.split(' ')[0])
      .join(),
  );
  expect(verbs).toEqual(['restore,start', 'stop,restore,start']);
});
