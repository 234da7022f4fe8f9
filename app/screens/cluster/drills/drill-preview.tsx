/** What keeps a drill from running. */
import type { DrillPreview } from '../../../../electron/contract/drills.ts';
import { hintsFor } from '../../../ui/hints.tsx';

export function DrillPreviewView({ preview }: { preview: DrillPreview }) {
  return (
    <div className="grid gap-2" data-testid="drill-preview">
      {preview.warnings.length > 0 && <p className="text-xs text-warn">{preview.warnings.join(' ')}</p>}
      {preview.refusals.length > 0 && (
        <p className="text-xs text-bad">The drill cannot run now. {preview.refusals.join(' ')}</p>
      )}
      <p className="text-xs empty:hidden">{hintsFor(preview.remedies)}</p>
    </div>
  );
}
