import type { ReactNode } from 'react';
import type { ChangePreview } from '../../electron/contract/changes/preview.ts';
import { Collapsible } from '../ui/collapsible.tsx';
import { RefusalsAndWarnings } from '../ui/objections.tsx';
import { ChangeStepList } from './ordered-steps.tsx';

/** The refusals, warnings and steps of a change. `children`: the facts that only its own preview has. */
export function PreviewView(props: {
  preview: ChangePreview;
  foldsSteps?: boolean;
  testId?: string;
  children?: ReactNode;
}) {
  const { runs, refusals } = props.preview;
  const steps = refusals.length === 0 && runs.length > 0 && <ChangeStepList runs={runs} />;
  return (
    <div className="grid grid-cols-[minmax(0,1fr)] gap-3 empty:hidden" data-testid={props.testId}>
      {props.children}
      <RefusalsAndWarnings {...props.preview} />
      {steps && props.foldsSteps ? <Collapsible title="Steps">{steps}</Collapsible> : steps}
    </div>
  );
}
