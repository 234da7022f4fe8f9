import { Button } from '../../ui/button.tsx';
import type { RemedyAction } from '../remedy-actions.ts';

/** A button for each remedy. The first one stands out, unless they are `isPlain`. */
export function RemedyButtons({
  actions,
  isPlain,
}: {
  isPlain?: boolean;
  actions: readonly (RemedyAction & { readonly testId?: string })[];
}) {
  return actions.map(({ label, run, testId }, at) => (
    <Button
      key={label}
      needsEngine
      size="sm"
      variant={at === 0 && !isPlain ? 'primary' : 'plain'}
      data-testid={testId}
      onClick={run}
    >
      {label}
    </Button>
  ));
}
