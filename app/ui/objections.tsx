import type { Remedy } from '../../electron/contract/model/remedies.ts';
import { remedyHints } from './hints.tsx';
import { RunbookLinks } from './runbook-link.tsx';
import { MessageList } from './message-list.tsx';

/** Refusals, then warnings. They share one list of remedies, whose hints go below the refusals if there are any. */
export function RefusalsAndWarnings(props: {
  refusals: readonly string[];
  warnings: readonly string[];
  remedies?: readonly Remedy[] | undefined;
}) {
  const { refusals, warnings } = props;
  const hints = remedyHints(props.remedies);
  return (
    <>
      <MessageList items={refusals} hints={hints} tone="refusal" />
      <MessageList items={warnings} hints={refusals.length === 0 ? hints : []} tone="warning" />
      <RunbookLinks remedies={props.remedies} />
    </>
  );
}
