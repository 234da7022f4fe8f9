/** How the console presents the risks of a change, and which of them the operator has accepted. */
import type { ChangePreview } from '../../electron/contract/changes/preview.ts';
import { type Risk, roleForRisks } from '../../electron/contract/changes/risks.ts';
import { isAllowed } from '../state/person.ts';
import { type Answers, type Checkbox, isTicked, type Questions } from './questions.tsx';

interface Presentation {
  /** The label of its checkbox. Without one, the operator types the subject of a deletion, or only clicks the button. */
  readonly checkbox?: string;
  /** Added to the button's label. */
  readonly suffix?: string;
  /** The button keeps its colour. */
  readonly isMild?: true;
}

const presentations: Record<Risk['kind'], Presentation> = {
  interruption: { suffix: ' and stop writes' },
  consequence: { checkbox: 'Accept this consequence', isMild: true },
  deletion: {},
  outage: { checkbox: 'Accept the outage', suffix: ' and stop writes' },
  lockout: { checkbox: 'Accept that clients are locked out' },
  exposure: { checkbox: 'Turn authentication off' },
  loss: { checkbox: 'Accept the loss' },
  downgrade: { checkbox: 'Accept the downgrade' },
};

/** What the operator must answer before the change can run. */
export function questionsAbout(risks: readonly Risk[]): Questions {
  const deletions = risks.filter(({ kind }) => kind === 'deletion');
  return {
    accept: risks.flatMap((risk) => checkboxOf(risk) ?? []),
    confirm: deletions.length > 0 && { name: namesToType(risks), text: deletions.map(({ text }) => text).join(' ') },
  };
}

export function acceptedRisks(risks: readonly Risk[], answers: Answers): Risk[] {
  return risks.filter((risk) => {
    const checkbox = checkboxOf(risk);
    if (checkbox !== undefined) return isTicked(checkbox, answers);
    return risk.kind !== 'deletion' || answers.confirmName === namesToType(risks);
  });
}

/** The button that runs a change with these risks. */
export function buttonFor(risks: readonly Risk[], verb: string): { verb: string; variant?: 'dangerSolid' } {
  const certain = risks.filter(({ isPossible }) => !isPossible).map(({ kind }) => presentations[kind]);
  return {
    verb: verb + (certain.find(({ suffix }) => suffix)?.suffix ?? ''),
    ...(certain.some(({ isMild }) => !isMild) && { variant: 'dangerSolid' }),
  };
}

/** Omits the warnings that the questions repeat. A refused change has no questions. */
export function withoutAskedWarnings<Preview extends ChangePreview>(preview: Preview): Preview {
  const { risks = [], refusals, warnings } = preview;
  if (refusals.length > 0) return preview;
  const asked = risks.filter((risk) => risk.kind === 'deletion' || checkboxOf(risk));
  return { ...preview, warnings: warnings.filter((warning) => !asked.some(({ text }) => text === warning)) };
}

/** Omits the optional risks that the person's role cannot accept. The change then stops if one of them occurs. */
export function withoutForbiddenOptions<Preview extends ChangePreview>(preview: Preview): Preview {
  const risks = preview.risks?.filter((risk) => !risk.isPossible || isAllowed(roleForRisks([risk])));
  return { ...preview, risks };
}

function checkboxOf({ kind, text, isPossible }: Risk): Checkbox | undefined {
  const { checkbox: label } = presentations[kind];
  if (isPossible) return { label: `${label ?? 'Accept this risk'} if it occurs (optional)`, text, isOptional: true };
  return label === undefined ? undefined : { label, text };
}

function namesToType(risks: readonly Risk[]): string {
  return risks.flatMap(({ kind, subject }) => (kind === 'deletion' ? [subject] : [])).join(', ');
}
