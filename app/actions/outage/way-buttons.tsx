import { Button } from '../../ui/button.tsx';
import type { Way } from '../remedy-ways.ts';

/** A button for each remedy. The first one stands out, unless they are `isPlain`. */
export function WayButtons({
  ways,
  isPlain,
}: {
  isPlain?: boolean;
  ways: readonly (Way & { readonly testId?: string })[];
}) {
  return ways.map(({ label, run, testId }, at) => (
    <Button
      key={label}
      needsEngine
      size="sm"
      look={at === 0 && !isPlain ? 'primary' : 'plain'}
      data-testid={testId}
      onClick={run}
    >
      {label}
    </Button>
  ));
}
