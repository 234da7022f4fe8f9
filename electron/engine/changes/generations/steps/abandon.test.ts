import { expect, it } from 'vitest';
import type { StoredReseedRequest, StoredCluster, StoredMember } from '../../../state/store/records.ts';
import type { ClusterStepContext } from '../../install/cluster/rollout.ts';
import { callFailure } from '../../runner/fleet-under-test.ts';
import { abandonGenerationChange, previewAbandonGeneration } from './abandon.ts';

const generation = { number: 2, startedAtUnixMs: 1, nextMemberSlot: 4 };
const fenced = [1, 2].map((slot) => ({ nodeId: `n-${slot}`, didRun: slot === 1 }));
const members = [1, 2, 3].map((slot) => ({ nodeId: `n-${slot}` }) as StoredMember);

/** `hasServed` missing: the generation has not begun. */
function planOf({ kind = 'restore', hasServed, away = [] }: { kind?: string; hasServed?: boolean; away?: string[] }) {
  const order = { command: { kind }, generation, fenced } as unknown as StoredReseedRequest;
  const begun = hasServed !== undefined && { generation, beginnings: [{ hasServed, seed: { slot: 40 } }] };
  const cluster = { clusterId: 'c-1', name: 'orders', lifecycle: 'incomplete', order, ...begun } as StoredCluster;
  const signal = new AbortController().signal;
  return abandonGenerationChange.plan({ clusterId: 'c-1', order, signal }, { cluster, members, nodes: [], away });
}

it('abandoning is refused while a host is away, with advice on how to continue without it', () => {
  const routesOf = (kind: string, away: string[]) =>
    callFailure(planOf({ kind, hasServed: false, away }))?.remedies?.map((remedy) => remedy.kind);
  expect(routesOf('restore', [])).toBeUndefined();
  expect(routesOf('restore', ['db3'])).toEqual(['checkHosts', 'continueChange']);
  expect(routesOf('restore', ['db2', 'db3'])).toEqual(['checkHosts', 'recoverCluster']);
  expect(routesOf('recover', ['db3'])).toEqual(['checkHosts', 'recoverCluster']);
});

it('looks for writes before and after it stops a generation, and only then puts the data back', () => {
  const stages = (hasServed?: boolean) =>
    planOf(hasServed === undefined ? {} : { hasServed }).steps.flatMap(
      ({ title }) => /^(Check(?=.* writes)|Refuse(?= to lose)|Stop|Restore)/.exec(title)?.[0] ?? [],
    );
  expect(stages(false)).toEqual(['Check', 'Refuse', 'Stop', 'Check', 'Refuse', 'Restore']);
  expect(stages()).toEqual(['Restore']);
});

it('is refused before its first change once the generation has served', async () => {
  const { steps, cluster } = planOf({ hasServed: true });
  const work = { cluster } as ClusterStepContext;
  const firstChange = steps.findIndex(({ effect }) => effect !== 'none');
  const inspect = async () => {
    for (const step of steps.slice(0, firstChange)) if (step.applies?.(work) !== false) await step.run(work);
  };
  await expect(inspect()).rejects.toMatchObject({ failure: { kind: 'refused' } });
});

it('neither refuses nor restarts the new generation while no write was seen', () => {
  const { steps, cluster } = planOf({ hasServed: false });
  const guarded = steps.filter(({ title }) => /^(Refuse|Leave out|Install)/.test(title));
  expect(guarded.map(({ applies }) => applies?.({ cluster } as ClusterStepContext))).toEqual([
    false,
    false,
    false,
    false,
  ]);
});

it('puts back and starts the nodes that were not fenced only if the generation has begun', async () => {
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

it('shows a stop only if the generation has begun', () => {
  const verbs = [{}, { hasServed: false }].map((given) =>
    previewAbandonGeneration(planOf(given).cluster)
      .map((line) => line.split(' ')[0])
      .join(),
  );
  expect(verbs).toEqual(['restore,start', 'stop,restore,start']);
});
