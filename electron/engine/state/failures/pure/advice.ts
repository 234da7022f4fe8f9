/** Texts for the operator that keep their remedies while they are combined into failures, plans and previews. */
import { asSentence } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { Risk } from '../../../../contract/changes/risks.ts';
import type { Failure } from '../../../../contract/model/model.ts';
import type { Remedy } from '../../../../contract/model/remedies.ts';

interface WithRemedies {
  readonly remedies?: readonly Remedy[] | undefined;
}

/** Complete sentences, and the remedies that they recommend. A plain string has none. A `Risk` is advice too. */
export type Advice = string | Risk | (WithRemedies & { readonly text: string });

export function advice(text: string, ...remedies: readonly Remedy[]): Advice {
  return { text, remedies };
}

/** `then` continues the sentence. */
export function seeLogAdvice(names: { readonly cluster: string; readonly node: string }, then = ''): Advice {
  return advice(`See the log of ${names.node}${then}.`, { kind: 'showLog', ...names });
}

export function adviceText(one: Advice): string {
  return typeof one === 'string' ? one : one.text;
}

/** The field `remedies` with those of all sources, to be spread into a result. Empty if they have none. */
export function remediesOf(sources: readonly (Advice | WithRemedies | null | undefined)[]): WithRemedies {
  const remedies = sources.flatMap((one) => (one instanceof Object && 'remedies' in one && one.remedies) || []);
  return remedies.length === 0 ? {} : { remedies };
}

export function joinAdvice(parts: readonly Advice[]): Advice {
  return { text: parts.map(adviceText).join(' '), ...remediesOf(parts) };
}

type NextStep = Pick<Failure, 'nextStep' | 'remedies'>;

/** The fields `nextStep` and `remedies` of a failure, with one line for each part. */
export function asNextStep(...lines: readonly Advice[]): NextStep {
  return { nextStep: lines.map(adviceText).join('\n'), remedies: remediesOf(lines).remedies };
}

export function nextStepOf({ nextStep, remedies }: NextStep): Advice {
  return { text: nextStep, remedies };
}

/** A failure's message and next step as one line. */
export function failureAsAdvice(failure: NextStep & Pick<Failure, 'message'>): Advice {
  const nextStep = failure.nextStep.replaceAll('\n', ' ');
  return joinAdvice([asSentence(failure.message), nextStepOf({ ...failure, nextStep })]);
}

/** The fields `refusals`, `warnings`, `risks` and `remedies` of a plan or preview. */
export function refusalAndWarningFields(refusals: readonly Advice[], warnings: readonly Advice[]) {
  const risks = warnings.filter(isRisk);
  const isShown = (one: Advice) => !isRisk(one) || (one.kind !== 'deletion' && !one.isPossible);
  const texts = {
    refusals: refusals.map(adviceText),
    warnings: warnings.filter(isShown).map(adviceText),
    ...(risks.length > 0 && { risks }),
  };
  return { ...texts, ...remediesOf([...warnings, ...refusals]) };
}

export const isRisk = (one: Advice): one is Risk => typeof one !== 'string' && 'kind' in one;
