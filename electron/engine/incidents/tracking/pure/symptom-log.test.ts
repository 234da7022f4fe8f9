import { describe, expect, it } from 'vitest';
import { healthProblemOf } from '../../../../../cluster-node/shared/judgement/health-problem.ts';
import { SymptomLog } from './symptom-log.ts';

describe('the symptoms that incident tracking logs', () => {
  const trouble = healthProblemOf(
    'noMargin',
    { id: 'c-1', clusterId: 'c-1', name: 'orders', hostId: null },
    { text: ['', ''] },
  );
  /** One character a second: x trouble, p planned trouble, . none, ? unknown. */
  const watched = (story: string, from = 0, log = new SymptomLog()) => {
    for (const [at, sign] of [...story].entries())
      log.take(
        {
          atUnixMs: (from + at) * 1000,
          troubles: 'xp'.includes(sign) ? [trouble] : [],
          isUnknown: () => sign === '?',
          isPlanned: () => sign === 'p',
        },
        5000,
      );
    return log;
  };
  const periods = ({ symptoms }: SymptomLog) =>
    symptoms.map(
      ({ beganAtUnixMs, endedAtUnixMs: end, isEndKnown }) =>
        `${beganAtUnixMs / 1000}-${end === null ? '' : `${end / 1000}${isEndKnown ? '' : '+'}`}`,
    );

  it.each([
    ['xxxxx......', []],
    ['x...x...x...x', []],
    ['.xxxxxx', ['1-']],
    ['pppppppxx', []],
    ['xxxxxxppppppp', ['0-']],
    ['xxxxxx...xx.....', ['0-10']],
    ['xxxxxx.....xxxxxx', ['11-', '0-5']],
    [`xxxxxx${'?'.repeat(20)}`, ['0-']],
    [`xxxxxx${'?'.repeat(20)}.`, ['0-5+']],
  ])('for the observations %s have the periods %j', (story, wanted) => expect(periods(watched(story))).toEqual(wanted));

  it('keep the report that held longest when the nodes withdraw their verdicts on a client one by one', () => {
    const log = new SymptomLog();
    const subject = { id: 'c-1', clusterId: 'c-1', name: 'orders', hostId: null };
    for (const [second, nodes] of [...'133333333321'].entries()) {
      const troubles = [
        healthProblemOf('clientsImpaired', subject, { text: [`fails at ${nodes}`, `failed at ${nodes}`] }),
      ];
      log.take({ atUnixMs: second * 1000, troubles, isUnknown: () => false, isPlanned: () => false }, 5000);
    }
    expect(log.symptoms[0]?.past?.text).toContain('failed at 3');
  });

  it('continue after the admin console restarts, with their text updated', () => {
    const log = new SymptomLog(watched('xxxxxx').symptoms);
    log.take(
      { atUnixMs: 6000, troubles: [{ ...trouble, text: 'other' }], isUnknown: () => false, isPlanned: () => false },
      5000,
    );
    expect(log.symptoms).toMatchObject([{ incidentId: 1, beganAtUnixMs: 0, text: 'other', endedAtUnixMs: null }]);
  });

  const [bad, well] = ['x'.repeat(20), '.'.repeat(20)];
  it.each([
    ['is all within', well + well + bad + well + well + well, ['40-59']],
    ['ends in', bad + bad + well + well + well + well, ['0-39']],
    ['begins in', well + well + well + bad + bad + bad, ['60-']],
    ['lasts through', bad.repeat(6), ['0-']],
    ['ends and begins again in', bad + bad + well + well + bad + bad, ['80-', '0-39']],
  ])("get their true times from the nodes' metrics if a problem %s a monitoring gap", (_, story, wanted) => {
    const log = watched(story.slice(100), 100, new SymptomLog(watched(story.slice(0, 20)).symptoms));
    for (let times = 0; times < 2; times += 1) {
      log.merge(watched(story.slice(5, 118), 5).symptoms, 100_000);
      expect(periods(log)).toEqual(wanted);
    }
  });
});
