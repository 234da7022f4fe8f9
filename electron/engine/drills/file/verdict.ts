/** Decides between the five outcomes of a drill, real or simulated. */

import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type DrillMetrics,
  type DrillOutcome,
  type DrillVerdict,
  drillVerdictLabels,
  expectationTitle,
} from '../../../contract/drills/drills.ts';
import { type ExpectationRule, judgeExpectations } from './expectations.ts';

/** Why a drill was not carried out as it is written. */
export class Ended extends Error {
  readonly verdict: 'aborted' | 'notInjected' | 'unknown';

  constructor(verdict: Ended['verdict'], why: string) {
    super(why);
    this.verdict = verdict;
  }
}

interface Findings {
  readonly figures: DrillMetrics;
  readonly ended: Ended | null;
  /** Recovery checks that could not be confirmed, as sentences. */
  readonly unhealed: readonly string[];
}

export function drillVerdictOf(
  expected: readonly ExpectationRule[],
  { figures, ended, unhealed }: Findings,
): Pick<DrillOutcome, 'verdict' | 'summary' | 'expectations'> {
  const say = (verdict: DrillVerdict, why: string) => ({
    verdict,
    summary: [`${drillVerdictLabels[verdict]}: ${why.replace(/\.$/, '')}.`, ...unhealed].join(' '),
    expectations: judgeExpectations(expected, figures),
  });
  const deciding = judgeExpectations(ended === null ? expected : expected.filter((one) => one.isGuarantee), figures);
  const broken = deciding.filter(({ holds }) => holds === false);
  if (broken.length > 0)
    return say(
      'fail',
      broken.map(({ name, seen, wanted }) => `${expectationTitle(name)} ${seen}, wanted ${wanted}`).join('; '),
    );
  if (ended !== null) return say(ended.verdict, ended.message);
  const open = deciding.filter(({ holds }) => holds === null).map(({ name }) => `"${expectationTitle(name)}"`);
  if (open.length > 0) return say('unknown', `${open.join(', ')} could not be checked`);
  if (unhealed.length > 0) return say('unknown', 'the recovery is not confirmed');
  return say(
    'pass',
    `${figures.writes} writes, none lost; the longest write downtime was ${formatDuration(figures.writeGapMs)}`,
  );
}
