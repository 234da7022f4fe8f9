/** When a drill passes or is aborted, and what keeps it from running. */
import type { DrillPreview } from '../../../../electron/contract/drills.ts';
import { hintsFor } from '../../../ui/hints.tsx';

export function DrillPreviewView({ preview }: { preview: DrillPreview }) {
  return (
    <div className="grid gap-2" data-testid="drill-preview">
      {preview.layers?.map((sentence) => (
        <p key={sentence} className="text-xs text-faint">
          {sentence}
        </p>
      ))}
      {preview.load && <p className="text-xs text-faint">Load: {preview.load}</p>}
      {preview.probes?.map((probe) => (
        <p key={probe} className="text-xs text-faint [overflow-wrap:anywhere]">
          Probe {probe}
        </p>
      ))}
      <p className="text-xs text-faint">Expected: {preview.expects.join(' · ')}</p>
      <p className="text-xs text-faint">Aborted if {preview.aborts.join(', or ')}.</p>
      {preview.warnings.length > 0 && <p className="text-xs text-warn">{preview.warnings.join(' ')}</p>}
      {preview.refusals.length > 0 && (
        <p className="text-xs text-bad">The drill cannot run now. {preview.refusals.join(' ')}</p>
      )}
      <p className="text-xs empty:hidden">{hintsFor(preview.remedies)}</p>
    </div>
  );
}
