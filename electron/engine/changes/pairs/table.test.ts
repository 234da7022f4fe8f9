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
])('with all nodes %s, the guard on primary and standby clusters', (_, node) => {
  it.each([...WRITES, ...RESTORES])(
    'refuses the operation %s on a standby and on a primary that its standby has replaced, naming the other cluster',
    (kind) => {
      expect(judge({ kind }, { pairs: FOLLOWING, nodes: { west: node, east: node } }).refusal).toContain('east');
      expect(judge({ kind }, { pairs: PROMOTED, nodes: { east: node, west: node } }).refusal).toContain('west');
    },
  );

  it.each([...WRITES, ...RESTORES])('allows %s on a primary and on a promoted standby', (kind) => {
    expect(judge({ kind }, { pairs: FOLLOWING, nodes: { east: node, west: node } }).refusal).toBeUndefined();
    expect(judge({ kind }, { pairs: PROMOTED, nodes: { west: node, east: node } }).refusal).toBeUndefined();
  });

  it('allows restoring, recovering or destroying a cluster that neither has nor is a standby', () => {
    for (const kind of [...RESTORES, 'clusterRecover', 'clusterDestroy'] as const)
      expect(judge({ kind }, { nodes: { east: node } })).toEqual({ text: '', risks: [] });
  });

  it("refuses to promote a second standby after the first, or flags a risk of data loss if the first one's state is unknown", () => {
    const [write, pairs] = [{ kind: 'standbyPromote' } as const, [...PROMOTED, pair('east', 'north', 'following')]];
    expect(judge(write, { pairs, nodes: { north: UP, west: node } }).refusal).toContain('west has already replaced');
    expect(judge(write, { pairs, nodes: { north: UP } })).toMatchObject({ refusal: undefined, risks: ['loss'] });
  });

  it('requires accepting an outage to destroy the cluster that serves clients, but not the other one', () => {
    const risksOf = (pairs: Pair[], nodes: Record<string, Change>) =>
      judge({ kind: 'clusterDestroy' }, { pairs, nodes }).risks;
    expect(risksOf(PROMOTED, { west: UP, east: node })).toEqual(['outage']);
    expect(risksOf(FOLLOWING, { east: UP, west: node })).toEqual(['outage']);
    expect(risksOf(PROMOTED, { east: node, west: UP })).toEqual([]);
    expect(risksOf(FOLLOWING, { west: node, east: UP })).toEqual([]);
  });

  it.each(['promoted', 'detached'] as const)(
    'requires accepting an outage to destroy a %s standby if the admin console does not know its former primary',
    (stage) => {
      const judged = judge({ kind: 'clusterDestroy' }, { pairs: [pair('east', 'west', stage)], nodes: { west: node } });
      expect(judged).toMatchObject({ risks: ['outage'], text: expect.stringContaining('east may be frozen') });
    },
  );

  it('flags no outage for destroying a former standby whose primary was destroyed, or was an etcd cluster that it has detached from', () => {
    const ofEtcd = { ...pair('', 'west', 'detached'), source: { name: 'etcd1:2379', etcdClusterId: '7' } };
    for (const last of [pair('east', 'west', 'ended'), ofEtcd])
      expect(judge({ kind: 'clusterDestroy' }, { pairs: [last], nodes: { west: node } }).risks).toEqual([]);
  });

  it("flags an outage for destroying a cluster restored from another's backup, unless its nodes know that the original is lost", () => {
    const pairs = [{ ...pair('east', 'west', 'promoted'), isRestored: true } as const];
    const { risks } = judge({ kind: 'clusterDestroy' }, { pairs, nodes: { west: node } });
    expect(risks).toEqual(node === UP ? [] : ['outage']);
  });

  it('refuses to make a replaced primary the source of the standby that replaced it', () => {
    const write = { kind: 'standbyCreate', name: 'west' } as const;
    expect(judge(write, { pairs: PROMOTED, nodes: { east: node, west: UP } }).refusal).toContain('cannot be a source');
  });
});

describe('the guard on primary and standby clusters', () => {
  it('lets a standby change only its preferred leader location, but lets a standby of an etcd cluster change other settings too', () => {
    const configure = (settings: object, pairs = FOLLOWING) =>
      judge({ kind: 'clusters.configure', settings }, { pairs, nodes: { west: UP } }).refusal;
    const ofEtcd = [{ ...pair('', 'west', 'following'), source: { name: 'etcd1:2379', etcdClusterId: '7' } }];
    expect(configure({ maxTxnOps: 500 })).toContain('Make this change to east');
    expect([configure({ leaderSite: 'b' }), configure({ maxTxnOps: 500 }, ofEtcd)]).toEqual([undefined, undefined]);
  });

  it('warns that a standby may be the last copy of the data before it is destroyed, unless its primary is known to serve', () => {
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

  it('allows a restore into a replaced primary once the standby that replaced it is destroyed', () => {
    const pairs = [pair('east', 'west', 'orphaned')];
    expect(judge({ kind: 'clusterRestore' }, { pairs, nodes: { east: UP } }).refusal).toBeUndefined();
  });

  it('lets a replaced primary start only if its release knows to refuse clients from the start', () => {
    const start = (releaseVersion: string) =>
      judge({ kind: 'nodeStart' }, { pairs: PROMOTED, nodes: { east: STOPPED }, releaseVersion });
    expect(start('0.9.0-1f3a')).toMatchObject({ refusal: undefined, text: expect.stringContaining('no clients') });
    expect(start('0.8.0-1f3a').refusal).toContain('Apply the plan of east');
  });

  it('advises promoting the standby only if it has writes that a disaster recovery of its primary would lose', () => {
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

  it('advises promoting the standby instead of restoring an older backup into a primary that is down', () => {
    const restore = (east: Change) =>
      judge(
        { kind: 'clusterRestore' },
        { pairs: FOLLOWING, nodes: { east, west: followsAt(900) }, preview: { backup: { revision: 5 } } },
      ).remedies;
    expect([restore(STOPPED), restore(UP)]).toEqual([['promoteStandby'], ['createStandby']]);
  });
});

describe('the status of a stopped primary cluster', () => {
  const viewOf = (pairs: Pair[]) => clusterView(observed('east', pairs, STOPPED));

  it('names its standby, and advises starting the primary', () => {
    expect(viewOf(FOLLOWING).pair?.text).toBe('Its standby is west.');
    expect(JSON.stringify(viewOf(FOLLOWING))).toContain('startNode');
  });

  it('advises making it a standby, and never starting it, once its own standby has replaced it', () => {
    expect(viewOf(PROMOTED).wayOut?.remedies).toEqual([{ kind: 'createStandby', cluster: 'east', source: 'west' }]);
    expect(JSON.stringify(viewOf(PROMOTED))).not.toMatch(/startNode|Start node/);
  });
});

it('the status shows a former primary as a standby of the cluster that replaced it, even while that conversion is unfinished', () => {
  const duties = { standby: side('west') };
  expect(clusterView(observed('east', PROMOTED, followsAt(5), { duties })).pair?.text).toBe('Standby of west.');
});
