import { describe, expect, it } from 'vitest';
import type { Pair } from '../records.ts';
import {
  beginPair,
  formerSourceOf,
  mergePairs,
  otherClusterIdsOf,
  pairRoleOf,
  pairsAfterDestruction,
  pairsAfterReport,
  pairsOfService,
  servingSideOf,
  successorOf,
} from './pairs.ts';

const side = (name: string) => ({ name, clusterId: `c-${name}` });
const pair = (source: string, standby: string, stage: Pair['stage']): Pair => ({
  source: side(source),
  standby: side(standby),
  sinceUnixMs: 1,
  stage,
});
const cluster = (name: string, pairs: Pair[]) => ({ ...side(name), createdAtUnixMs: 1, pairs });
const rolesOf = (pairs: Pair[], names: string) => names.split(' ').map((name) => pairRoleOf(cluster(name, pairs)));

describe('the stored links between primary and standby clusters', () => {
  const promoted = [pair('a', 'b', 'promoted'), pair('a', 'c', 'following')];

  it('give the primary and the standby their roles, and none to an unrelated cluster', () => {
    expect(rolesOf([pair('a', 'b', 'following')], 'a b x')).toEqual(['source', 'standby', undefined]);
    expect(rolesOf(promoted, 'a b c')).toEqual(['frozen', 'successor', 'standby']);
    expect(pairsOfService([...promoted, pair('x', 'y', 'following')], 'c-c')).toEqual(promoted);
    expect(pairsOfService(promoted, 'c-x')).toBeUndefined();
  });

  it('tell a second standby that the first one now serves the clients, once that is promoted', () => {
    expect(servingSideOf(cluster('c', promoted))).toEqual(side('b'));
    expect(otherClusterIdsOf(cluster('c', promoted)).sort()).toEqual(['c-a', 'c-b']);
  });

  it('keep a promotion when they are merged with an older copy, in either order', () => {
    const copies = [pair('a', 'b', 'promoted'), pair('a', 'b', 'following')];
    expect(mergePairs(copies)).toEqual([copies[0]]);
    expect(mergePairs(copies.toReversed())).toEqual([copies[0]]);
  });

  it('swap the roles when the old primary becomes a standby of the promoted cluster, even if an older copy is merged later', () => {
    const back = beginPair({ ...cluster('a', promoted), createdAtUnixMs: 2 }, side('b'));
    const pairs = mergePairs([...back, ...promoted]);
    expect(rolesOf(pairs, 'a b')).toEqual(['standby', 'source']);
    expect(servingSideOf(cluster('c', pairs))).toEqual(side('b'));
  });

  it('record a promotion that the nodes report, and ignore a node that still reports the state before it', () => {
    expect(pairsAfterReport(cluster('c', promoted), 'promoted')).toEqual([pair('a', 'c', 'promoted')]);
    expect(pairsAfterReport(cluster('b', promoted), 'following')).toEqual([]);
  });

  it("are derived from a standby's replication settings if it has no link stored", () => {
    const standby = { name: 'etcd1:2379', etcdClusterId: '7', endpoints: ['http://etcd1:2379'] };
    const pairs = pairsAfterReport({ ...cluster('b', []), duties: { revision: 1, standby } }, 'promoted');
    expect(formerSourceOf(cluster('b', pairs))).toEqual({ name: 'etcd1:2379', etcdClusterId: '7' });
  });

  it('leave the old primary closed to writes, and no cluster serving, when the promoted standby is destroyed', () => {
    const frozen = cluster('a', mergePairs([...promoted, ...pairsAfterDestruction(cluster('b', promoted))]));
    expect([pairRoleOf(frozen), successorOf(frozen), servingSideOf(frozen)]).toEqual(['frozen', undefined, undefined]);
  });

  it('still point a second standby to the promoted cluster when the old primary is destroyed', () => {
    const pairs = mergePairs([...promoted, ...pairsAfterDestruction(cluster('a', promoted))]);
    expect(servingSideOf(cluster('c', pairs))).toEqual(side('b'));
    expect(pairRoleOf(cluster('b', pairs))).toBeUndefined();
  });
});
