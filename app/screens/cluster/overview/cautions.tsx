import type { ClusterView } from '../../../../electron/contract/model.ts';
import { waysOf } from '../../../actions/remedy-ways.ts';
import { FindingIcon } from '../../../ui/condition.tsx';
import { Button } from '../../../ui/button.tsx';

/** One line for each thing that will hurt later. */
export function Cautions({ cluster }: { cluster: ClusterView }) {
  return cluster.cautions?.map(({ kind, cause, nextStep, remedies }) => (
    <div
      key={cause}
      data-testid="caution"
      className="name flex items-center gap-2.5 rounded-lg border border-line px-3.5 py-1.5"
    >
      <FindingIcon level={kind === 'endsAtLogout' ? 'bad' : 'warn'} />
      <p className="mr-auto min-w-0">
        {cause} <span className="text-dim">{nextStep}</span>
      </p>
      {waysOf(remedies, cluster).map(({ label, run }) => (
        <Button key={label} needsEngine size="sm" className="shrink-0" onClick={run}>
          {label}
        </Button>
      ))}
    </div>
  ));
}
