import type { Remedy } from '../../electron/contract/remedies.ts';
import { hintsFor } from './hints.tsx';
import { RunbookLinks } from './runbook-link.tsx';
import { Sentences } from './sentences.tsx';

/** Refusals, then warnings. They share one list of remedies, whose hints go below the refusals if there are any. */
export function Objections(props: {
  refusals: readonly string[];
  warnings: readonly string[];
  remedies?: readonly Remedy[] | undefined;
}) {
  const { refusals, warnings } = props;
  const hints = hintsFor(props.remedies);
  return (
    <>
      <Sentences items={refusals} hints={hints} tone="refusal" />
      <Sentences items={warnings} hints={refusals.length === 0 ? hints : []} tone="warning" />
      <RunbookLinks remedies={props.remedies} />
    </>
  );
}
