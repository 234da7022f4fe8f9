import { describe, expect, it } from 'vitest';
import { closeStandby, idleNodeSample } from '../../../../cluster-node/shared/contract/calls/sample-under-test.ts';
import type { ChangeKind } from '../../../contract/change-kinds.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import type { ObservedCluster } from '../../monitoring/status/observed-cluster.ts';
import { type Change, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { clusterView } from '../../monitoring/status/views.ts';
import { adviceText, isRisk, remediesOf } from '../../state/failures/pure/advice.ts';
import type { Pair, StoredCluster } from '../../state/store/records.ts';
import { pairObjections, type Row } from './situation.ts';
import { callRows, changeRows, type PreviewFacts } from './table.ts';

const side = (name: string) => ({ name, clusterId: `c-${name}` });
const pair = (source: string, standby: string, stage: Pair['stage']): Pair => ({
  source: side(source),
  standby: side(standby),
  sinceUnixMs: 1,
  stage,
});
const FOLLOWING = [pair('east', 'west', 'following')];
const PROMOTED = [pair('east', 'west', 'promoted')];
const UP: Change = {};
const STOPPED: Change = { sample: false, service: { state: 'stopped', pid: null } };
const followsAt = (revision: number): Change => ({
  sample: { revision, serving: { ...idleNodeSample.serving, standby: closeStandby } },
});

function observed(name: string, pairs: Pair[] | undefined, node: Change, more = {}): ObservedCluster {
  const example = observedExample({ voters: 1, change: { 1: node } });
  return { ...example, cluster: { ...example.cluster, ...side(name), pairs, ...more } };
}

/** The first of `nodes` is the cluster that is written to. A cluster that is missing is unknown to the console. */
function judge(
  write: { kind: ChangeKind | keyof typeof callRows } & Record<string, unknown>,
  {
    pairs,
    nodes,
    preview = {},
    ...more
  }: { pairs?: Pair[]; nodes: Record<string, Change>; preview?: PreviewFacts; releaseVersion?: string },
) {
  const fleet = new Map(Object.entries(nodes).map(([name, node]) => [`c-${name}`, observed(name, pairs, node, more)]));
  const [first] = fleet.values() as unknown as [ObservedCluster];
  const row = { ...changeRows, ...callRows }[write.kind] as Row | ((...given: unknown[]) => Row);
  const { refusal, warnings } = pairObjections(
    {
      store: { getCluster: (id) => (fleet.get(id)?.cluster as StoredCluster | undefined) ?? null },
      nodes: { status: (id) => clusterStatusOf(fleet.get(id) as ObservedCluster) },
    },
    first.cluster.clusterId,
    typeof row === 'function' ? row(write, first.cluster, preview) : row,
  );
  return {
    refusal: refusal && `${refusal.failure.message} ${refusal.failure.nextStep}`,
    text: warnings.map(adviceText).join(' '),
    risks: warnings.filter(isRisk).map(({ kind }) => kind),
    remedies: remediesOf(warnings).remedies?.map(({ kind }) => kind),
  };
}

const WRITES = ['keys.put', 'keys.undo', 'leases.revoke', 'usersChange', 'drills.run', 'trustChange'] as const;
const RESTORES = ['clusterRestore', 'clusterRestoreAsNew'] as const;

describe.each([
  ['up', UP],
  ['stopped', STOPPED],
])('with all nodes %s, the rule table for source and standby pairs', (_, node) => {
  it.each([...WRITES, ...RESTORES])(
    'refuses %s on a standby and on a frozen cluster, naming the other side',
    (kind) => {
      expect(judge({ kind }, { pairs: FOLLOWING, nodes: { west: node, east: node } }).refusal).toContain('east');
      expect(judge({ kind }, { pairs: PROMOTED, nodes: { east: node, west: node } }).refusal).toContain('west');
    },
  );

  it.each([...WRITES, ...RESTORES])('allows %s on a source and on a successor', (kind) => {
    expect(judge({ kind }, { pairs: FOLLOWING, nodes: { east: node, west: node } }).refusal).toBeUndefined();
    expect(judge({ kind }, { pairs: PROMOTED, nodes: { west: node, east: node } }).refusal).toBeUndefined();
  });

  it('has no objection to a restore, a recovery or a destruction of a cluster without a pair', () => {
    for (const kind of [...RESTORES, 'clusterRecover', 'clusterDestroy'] as const)
      expect(judge({ kind }, { nodes: { east: node } })).toEqual({ text: '', risks: [] });
  });

  it('refuses to promote a second standby after the first, or risks a loss if the first is unknown', () => {
    const [write, pairs] = [{ kind: 'standbyPromote' } as const, [...PROMOTED, pair('east', 'north', 'following')]];
    expect(judge(write, { pairs, nodes: { north: UP, west: node } }).refusal).toContain('west has already replaced');
    expect(judge(write, { pairs, nodes: { north: UP } })).toMatchObject({ refusal: undefined, risks: ['loss'] });
  });

  it('requires accepting an outage to destroy the side that serves, but not the other side', () => {
    const risksOf = (pairs: Pair[], nodes: Record<string, Change>) =>
      judge({ kind: 'clusterDestroy' }, { pairs, nodes }).risks;
    expect(risksOf(PROMOTED, { west: UP, east: node })).toEqual(['outage']);
    expect(risksOf(FOLLOWING, { east: UP, west: node })).toEqual(['outage']);
    expect(risksOf(PROMOTED, { east: node, west: UP })).toEqual([]);
    expect(risksOf(FOLLOWING, { west: node, east: UP })).toEqual([]);
  });

  it.each(['promoted', 'detached'] as const)(
    'requires accepting an outage to destroy a %s successor if the console lacks its former source',
    (stage) => {
      const judged = judge({ kind: 'clusterDestroy' }, { pairs: [pair('east', 'west', stage)], nodes: { west: node } });
      expect(judged).toMatchObject({ risks: ['outage'], text: expect.stringContaining('east may be frozen') });
    },
  );

  it('sees no outage in destroying a successor whose former source is destroyed or a detached etcd', () => {
    const ofEtcd = { ...pair('', 'west', 'detached'), source: { name: 'etcd1:2379', etcdClusterId: '7' } };
    for (const last of [pair('east', 'west', 'ended'), ofEtcd])
      expect(judge({ kind: 'clusterDestroy' }, { pairs: [last], nodes: { west: node } }).risks).toEqual([]);
  });

  it('sees an outage in destroying a restored cluster, unless its nodes know that the original is lost', () => {
    const pairs = [{ ...pair('east', 'west', 'promoted'), isRestored: true } as const];
    const { risks } = judge({ kind: 'clusterDestroy' }, { pairs, nodes: { west: node } });
    expect(risks).toEqual(node === UP ? [] : ['outage']);
  });

  it('refuses a replaced cluster as the source of its own successor', () => {
    const write = { kind: 'standbyCreate', name: 'west' } as const;
    expect(judge(write, { pairs: PROMOTED, nodes: { east: node, west: UP } }).refusal).toContain('cannot be a source');
  });
});

describe('the rule table for source and standby pairs', () => {
  it('lets a standby change only its leader site, but lets a standby of etcd change other settings too', () => {
    const configure = (settings: object, pairs = FOLLOWING) =>
      judge({ kind: 'clusters.configure', settings }, { pairs, nodes: { west: UP } }).refusal;
    const ofEtcd = [{ ...pair('', 'west', 'following'), source: { name: 'etcd1:2379', etcdClusterId: '7' } }];
    expect(configure({ maxTxnOps: 500 })).toContain('Make this change to east');
    expect([configure({ leaderSite: 'b' }), configure({ maxTxnOps: 500 }, ofEtcd)]).toEqual([undefined, undefined]);
  });

  it('warns of the last copy before a standby is destroyed, unless its source is known to serve', () => {
    const destroy = (nodes: Record<string, Change>) =>
      judge({ kind: 'clusterDestroy' }, { pairs: FOLLOWING, nodes }).text;
    const behind: Change = {
      sample: { serving: { ...idleNodeSample.serving, standby: { ...closeStandby, lagMs: 60_000 } } },
    };
    for (const nodes of [{ west: behind }, { west: STOPPED }, { west: behind, east: STOPPED }])
      expect(destroy(nodes)).toContain('may have the last copy');
    for (const nodes of [{ west: followsAt(5) }, { west: STOPPED, east: UP }])
      expect(destroy(nodes)).toContain('goes on serving');
  });

  it('allows a restore into a frozen cluster once its successor is destroyed', () => {
    const pairs = [pair('east', 'west', 'orphaned')];
    expect(judge({ kind: 'clusterRestore' }, { pairs, nodes: { east: UP } }).refusal).toBeUndefined();
  });

  it('lets a replaced source start only if its release starts frozen', () => {
    const start = (releaseVersion: string) =>
      judge({ kind: 'nodeStart' }, { pairs: PROMOTED, nodes: { east: STOPPED }, releaseVersion });
    expect(start('0.9.0-1f3a')).toMatchObject({ refusal: undefined, text: expect.stringContaining('no clients') });
    expect(start('0.8.0-1f3a').refusal).toContain('Apply the plan of east');
  });

  it('advises a promotion only if the standby has writes that a recovery of its source would lose', () => {
    const recover = (west: Change, isComplete = false) =>
      judge(
        { kind: 'clusterRecover' },
        {
          pairs: FOLLOWING,
          nodes: { east: { sample: { revision: 900 } }, west },
          preview: { account: { isComplete, acceptedSlots: 0, knownUntilUnixMs: null } },
        },
      );
    expect(recover(followsAt(920))).toMatchObject({
      remedies: ['promoteStandby'],
      risks: ['loss'],
      text: expect.stringContaining('revision 920'),
    });
    expect(recover(followsAt(900)).remedies).toEqual(['createStandby']);
    expect(recover(followsAt(920), true).remedies).toEqual(['createStandby']);
    expect(recover(STOPPED)).toMatchObject({ risks: ['loss'], text: expect.stringContaining('it is unknown whether') });
    expect(recover(STOPPED, true).risks).toEqual([]);
  });

  it('advises a promotion instead of restoring an older backup into a source that is down', () => {
    const restore = (east: Change) =>
      judge(
        { kind: 'clusterRestore' },
        { pairs: FOLLOWING, nodes: { east, west: followsAt(900) }, preview: { backup: { revision: 5 } } },
      ).remedies;
    expect([restore(STOPPED), restore(UP)]).toEqual([['promoteStandby'], ['createStandby']]);
  });
});

describe('the status of a stopped source', () => {
  const viewOf = (pairs: Pair[]) => clusterView(observed('east', pairs, STOPPED));

  it('names its standby, and advises a start', () => {
    expect(viewOf(FOLLOWING).pair?.text).toBe('Its standby is west.');
    expect(JSON.stringify(viewOf(FOLLOWING))).toContain('startNode');
  });

  it('advises making it a standby of its successor, and never a start, once it was replaced', () => {
    expect(viewOf(PROMOTED).wayOut?.remedies).toEqual([{ kind: 'createStandby', cluster: 'east', source: 'west' }]);
    expect(JSON.stringify(viewOf(PROMOTED))).not.toMatch(/startNode|Start node/);
  });
});

it('the status calls a former source a standby of its successor while its conversion is unfinished', () => {
  const duties = { standby: side('west') };
  expect(clusterView(observed('east', PROMOTED, followsAt(5), { duties })).pair?.text).toBe('Standby of west.');
});
