import { describe, expect, it } from 'vitest';
import type { CauseFinding } from '../../../../electron/contract/incidents/causes.ts';
import type { Incident } from '../../../../electron/contract/incidents/incidents.ts';
import {
  contradictionsOf,
  type Evidence,
  type Glance,
  hasCauses,
  isNear,
  outcomeOf,
  writeGapOf,
} from '../../../long/trials/incidents/judge.ts';
import type { Page } from '../../../long/trials/incidents/pager.ts';
import { causeScoreOf, isAlertRight, isStatusRight } from '../../../long/trials/incidents/scores.ts';

const seconds = [...Array.from({ length: 40 }).keys()];
/** The client fails through these endpoints from second 10 to 29. */
const evidence = (failing: readonly number[], changes: Partial<Evidence>): Evidence => ({
  truths: [],
  explanation: { causes: [], effect: null, toUnixMs: 40_000 },
  isOngoing: false,
  glances: null,
  incidents: [],
  calls: seconds.flatMap((at) =>
    [0, 1].map((endpoint) => ({
      endpoint,
      method: 'put' as const,
      fromUnixMs: at * 1000,
      toUnixMs: at * 1000,
      ...(failing.includes(endpoint) && at >= 10 && at < 30 && { error: 'timed out' }),
    })),
  ),
  ...changes,
});

describe("the benchmark that scores Synod's diagnosis of injected faults", () => {
  it('measures for how long the displayed cluster status contradicts what a client experienced', () => {
    const glances = (level: Glance['level'], from: number, to: number) =>
      seconds.map(
        (at): Glance => ({
          atUnixMs: at * 1000,
          level: at >= from && at <= to ? level : 'ok',
          headline: '',
          detail: '',
        }),
      );
    expect(contradictionsOf(evidence([0], { glances: glances('warn', 22, 39) }))).toEqual({
      failedMs: 19_000,
      greenMs: 11_000,
      redMs: 0,
    });
    expect(contradictionsOf(evidence([0], { glances: glances('bad', 12, 29) })).redMs).toBe(17_000);
    expect(contradictionsOf(evidence([0, 1], { glances: glances('bad', 12, 33) }))).toMatchObject({
      greenMs: 1000,
      redMs: 3000,
    });
  });

  it('compares a drill that replays an incident with the original by write downtime (within a factor of 2) and by diagnosed causes', () => {
    expect([[0], [0, 1]].map((failing) => writeGapOf(evidence(failing, {}).calls))).toEqual([1000, 21_000]);
    expect([499, 500, 2000, 2001].map((ms) => isNear(ms, 1000))).toEqual([false, true, true, false]);
    const causes = [{ cause: 'paused', nodeIds: ['a'] } as CauseFinding];
    const has = (cause: string, nodeId: string) => hasCauses({ causes }, [{ cause, nodeId }]);
    expect([has('paused', 'a'), has('paused', 'b'), has('killed', 'a')]).toEqual([true, false, false]);
  });

  it('scores the recorded incidents in place of the live status if no console was open', () => {
    const incidents = [{ kind: 'writesStopped', beganAtUnixMs: 2000, endedAtUnixMs: 15_000 } as Incident];
    expect(contradictionsOf(evidence([0, 1], {})).greenMs).toBe(19_000);
    expect(contradictionsOf(evidence([0, 1], { incidents }))).toMatchObject({ greenMs: 14_000, redMs: 7000 });
  });

  it.each([
    ['explained', ['paused a', 'quotaReached b']],
    ['unknown', ['killed a', 'quotaReached']],
    ['unknown', ['paused a']],
    ['unknown', ['paused a', 'quotaReached', 'because:clientsLoad']],
    ['explained', ['because:paused a', 'quotaReached', 'because:clientsLoad']],
    ['wrongBlame', ['paused a', 'quotaReached', 'slowDisk b']],
  ])('gives the outcome %s to a post-mortem of two faults that names %j', (wanted, said) => {
    const causes = said.map((one) => {
      const [cause, ...nodeIds] = one.replace('because:', '').split(' ');
      return { cause, nodeIds, explains: one.startsWith('because:') } as CauseFinding;
    });
    const truths = [
      { cause: 'paused', nodeId: 'a' },
      { cause: 'quotaReached', nodeId: null },
    ];
    expect(outcomeOf(evidence([], { truths, explanation: { causes, effect: null, toUnixMs: 0 } }))).toBe(wanted);
  });
});

describe("the scoring of Synod's diagnosis in the fault injection benchmark", () => {
  it('requires a red status in a full outage, and a warning if only one endpoint fails', () => {
    const rightLevels = (failing: number[]) =>
      (['ok', 'warn', 'bad', 'unknown'] as const).filter((level) => {
        const glances = seconds.slice(10, 30).map((at) => ({ atUnixMs: at * 1000, level, headline: '', detail: '' }));
        return isStatusRight(evidence(failing, { glances }), { fromUnixMs: 10_000, toUnixMs: 29_000 }, [3]);
      });
    expect([rightLevels([0, 1]), rightLevels([0])]).toEqual([['bad'], ['warn']]);
  });

  it('requires one firing and one resolved alert for an outage, and no alert otherwise', () => {
    const told: Page['status'][][] = [[], ['firing'], ['firing', 'resolved'], ['firing', 'firing', 'resolved']];
    const right = (failing: number[]) =>
      told.filter((all) =>
        isAlertRight(
          evidence(failing, {}).calls,
          all.map((status) => ({ status, name: '', atUnixMs: 0 })),
        ),
      );
    expect([right([0, 1]), right([0])]).toEqual([[['firing', 'resolved']], [[]]]);
  });

  it('rates a diagnosed cause as right, missing or wrong, and a wrong cause as wrong even if it names the right node', () => {
    const score = (...names: string[]) => {
      const causes = names.map((cause) => ({ cause, nodeIds: ['a'], explains: true }) as CauseFinding);
      const truths = [{ cause: 'paused', nodeId: 'a' }];
      return causeScoreOf(evidence([], { truths, explanation: { causes, effect: null, toUnixMs: 0 } }));
    };
    expect([score('paused'), score(), score('slowDisk')]).toEqual(['right', 'none', 'wrong']);
  });
});

it('the incident benchmark accepts one alert per isolated node only if the alerts share a deduplication fingerprint', () => {
  const isRight = (second: string, senders: number) =>
    isAlertRight(
      evidence([0, 1], {}).calls,
      ['a', second, 'a'].map((fingerprint, at) => ({
        status: at < 2 ? 'firing' : 'resolved',
        fingerprint,
        name: '',
        atUnixMs: 0,
      })),
      senders,
    );
  expect([isRight('a', 2), isRight('b', 2), isRight('a', 1)]).toEqual([true, false, false]);
});
