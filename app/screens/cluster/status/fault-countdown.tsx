import { Zap } from 'lucide-react';
import { faultName } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import { type ClusterView, isHolding } from '../../../../electron/contract/model.ts';
import { Countdown } from '../../../ui/figures.tsx';

/** When the last of the injected faults ends by itself. */
export function FaultCountdown({ cluster }: { cluster: ClusterView }) {
  const holding = cluster.faults.filter((fault) => isHolding(fault) && fault.command?.failure?.kind !== 'stillHeld');
  const [first, second] = holding;
  if (first === undefined) return null;
  return (
    <p data-testid="fault-banner" className="ml-auto flex items-center gap-1.5 whitespace-nowrap text-fault">
      <Zap aria-hidden className="size-3.5" />
      <span className="inline-block first-letter:uppercase">
        {second === undefined ? `${faultName(first.kind)} expires` : `${holding.length} faults expire`} in
      </span>
      <Countdown to={Math.max(...holding.map(({ healsAtUnixMs }) => healsAtUnixMs))} className="font-semibold" />
    </p>
  );
}
