import { describe, expect, it } from 'vitest';
import type { ClientFinding } from '../contract/client-service.ts';
import { BROKEN_AFTER_MS } from '../contract/probes.ts';
import { ClusterJudge, type Vitals } from './cluster-judge.ts';

const START = 1_700_000_000_000;
const THRESHOLDS = { slowFactor: 5, slowFloorMs: 50 };
const quorumOf = (working: number, voters: number) => {
  const size = Math.floor(voters / 2) + 1;
  return { voters, working, size, tolerates: working - size };
};
const well: Omit<Vitals, 'atUnixMs' | 'decidedUpTo'> = {
  quorum: quorumOf(3, 3),
  clients: { state: 'served', findings: [], reasons: [] },
  servedMsAgo: null,
  hasLeader: true,
  isWaiting: false,
  commitP99Ms: null,
};

const newJudge = (usualMs: number | null = null) => new ClusterJudge({ clusterId: 'c-1', name: 'orders' }, usualMs);
/** The troubles of the last moment. They are a second apart, and each decides a slot. */
function after(moments: readonly Partial<Vitals>[], judge = newJudge()) {
  const each = moments.map((moment, at) =>
    judge.troubles({ ...well, atUnixMs: START + at * 1000, decidedUpTo: at, ...moment }, THRESHOLDS),
  );
  return each.at(-1) ?? [];
}
const conditionsAfter = (moments: readonly Partial<Vitals>[], judge = newJudge()) =>
  after(moments, judge).map(({ condition }) => condition);
const taking = (commitP99Ms: number, length = 1) => Array.from({ length }, () => ({ commitP99Ms }));

describe('the quorum', () => {
  it.each([
    [3, 3, []],
    [2, 3, ['noMargin']],
    [1, 3, ['noQuorum']],
    [4, 5, []],
    [3, 5, ['noMargin']],
    [2, 5, ['noQuorum']],
    [2, 2, []],
    [1, 2, ['noQuorum']],
    [1, 1, []],
  ])('%i working nodes of %i: %j', (working, voters, conditions) => {
    expect(conditionsAfter([{ quorum: quorumOf(working, voters) }])).toEqual(conditions);
  });

  it('names the cluster, in both tenses', () => {
    expect(after([{ quorum: quorumOf(1, 3) }])).toMatchObject([
      {
        clusterId: 'c-1',
        hostId: null,
        level: 'bad',
        text: 'Fewer than 2 of 3 nodes work together. It accepts no writes.',
        past: { text: 'Fewer than 2 of 3 nodes worked together. It accepted no writes.' },
      },
    ]);
  });

  it('may be unknown, or have no leader', () => {
    expect(conditionsAfter([{ quorum: { ...quorumOf(1, 3), tolerates: null } }])).toEqual(['silence']);
    expect(conditionsAfter([{ hasLeader: false }])).toEqual(['noLeader']);
  });
});

describe('clients', () => {
  it.each([
    ['stopped', 'putsRefused', 'putsRefused', undefined],
    ['impaired', 'putsRefused', 'clientsImpaired', undefined],
    ['stopped', 'dropped', 'clientsNotServed', BROKEN_AFTER_MS],
    ['impaired', 'dropped', 'clientsImpaired', BROKEN_AFTER_MS],
    ['stopped', 'stalled', 'notCommitting', undefined],
  ] as const)('that are %s by %s are %s', (...[state, kind, condition, hasLastedMs]) => {
    const finding: ClientFinding = { kind, memberSlots: [1], seenBy: [] };
    const found = after([{ clients: { state, findings: [finding], reasons: [] } }]);
    expect(found.map((one) => [one.condition, one.hasLastedMs])).toEqual([[condition, hasLastedMs]]);
  });

  it('were last served at the latest time that any moment has told', () => {
    const judge = newJudge();
    after([{}], judge);
    expect(judge.clientAtUnixMs).toBeNull();
    after([{ atUnixMs: 9000, servedMsAgo: 1000 }, { atUnixMs: 10_000, servedMsAgo: 5000 }, {}], judge);
    expect(judge.clientAtUnixMs).toBe(8000);
  });
});

describe('commits', () => {
  it('have stopped when proposals wait and nothing is decided, but not when nobody writes', () => {
    expect(conditionsAfter([{}, { decidedUpTo: 0, isWaiting: true }])).toEqual(['notCommitting']);
    expect(conditionsAfter([{}, { decidedUpTo: 0 }])).toEqual([]);
    expect(conditionsAfter([{}, { isWaiting: true }])).toEqual([]);
  });

  it.each([
    [20, 100, ['slowCommits']],
    [20, 99, []],
    [1, 50, ['slowCommits']],
    [1, 49, []],
  ])('that usually take %i ms and now %i: %j', (usualMs, nowMs, conditions) => {
    expect(conditionsAfter(taking(nowMs), newJudge(usualMs))).toEqual(conditions);
  });

  it('usually take the median of the last 600 samples with writes, of which it needs 10', () => {
    const usualAfter = (...moments: Partial<Vitals>[]) => {
      const judge = newJudge();
      after(moments, judge);
      return judge.usualMs;
    };
    expect(usualAfter(...taking(4, 9), {})).toBeNull();
    expect(usualAfter(...taking(4, 3), ...taking(30, 4), ...taking(9, 3))).toBe(9);
    expect(usualAfter(...taking(4, 900), ...taking(9, 299))).toBe(4);
    expect(usualAfter(...taking(4, 900), ...taking(9, 300))).toBe(9);
    expect(conditionsAfter(taking(900))).toEqual([]);
  });

  it('do not become usual in a slow spell, until it has lasted an hour', () => {
    expect(after(taking(90, 3601), newJudge(4))[0]?.text).toBe(
      'The 99th percentile reached 90 ms; usually it is 4 ms.',
    );
    expect(conditionsAfter(taking(90, 3611), newJudge(4))).toEqual(['slowCommits']);
    expect(conditionsAfter(taking(90, 3612), newJudge(4))).toEqual([]);
  });

  it('keep the worst latency of a spell, which ends after 15 s without a slow sample', () => {
    const textAt = (atUnixMs: number) => after([...taking(200), { atUnixMs, commitP99Ms: 90 }], newJudge(4))[0]?.text;
    expect(textAt(START + 15_000)).toContain('reached 200 ms');
    expect(textAt(START + 15_001)).toContain('reached 90 ms');
  });

  it('stay slow while writes wait and none ends', () => {
    expect(conditionsAfter([...taking(200), { isWaiting: true }], newJudge(4))).toEqual(['slowCommits']);
    expect(conditionsAfter([...taking(200), {}], newJudge(4))).toEqual([]);
  });
});
