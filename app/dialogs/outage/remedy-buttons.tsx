import { isAllowed } from '../../state/person.ts';
import { Button } from '../../ui/button.tsx';
import { RoleNote } from '../../ui/role-note.tsx';
import type { RemedyAction } from '../remedy-actions.ts';

/** A button for each remedy. The first one stands out, unless they are `isPlain`. A remedy that the role lacks is still advice, so it stays as text. */
export function RemedyButtons({
  actions,
  isPlain,
}: {
  isPlain?: boolean;
  actions: readonly (RemedyAction & { readonly testId?: string })[];
}) {
  return actions.map(({ label, run, needs, testId }, at) =>
    !isAllowed(needs) ? (
      <RoleNote key={label} what={`“${label.replace(/…$/, '')}”`} needs={needs} />
    ) : (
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
    ),
  );
}
