import { CirclePause, Scissors, Zap } from 'lucide-react';
import { faultName } from '../../../cluster-node/contract/fault.ts';
import type { ClusterView, FaultView } from '../../../electron/contract/model.ts';
import { ask } from '../../actions/requests.ts';
import { isHolding } from '../../live/fault-state.ts';
import { Button } from '../../ui/button.tsx';
import { Countdown } from '../../ui/figures.tsx';
import { formatClock } from '../../words/format.ts';

const words = {
  injecting: 'is being injected',
  active: 'is active',
  healing: 'is being healed',
  unknown: 'may be active: a node does not answer',
} as const;

/** One line for each fault that may still be active, with a button to heal it. */
export function FaultBanners({ cluster }: { cluster: ClusterView }) {
  return cluster.faults.filter(isHolding).map((fault) => (
    <section
      key={fault.faultId}
      aria-label="Active fault"
      data-testid="fault-banner"
      className="flex items-center gap-3 rounded-lg border border-fault bg-faultwash px-3.5 py-2"
    >
      <Icon of={fault} />
      <p className="min-w-0">
        <b className="inline-block font-semibold first-letter:uppercase">
          {faultName(fault.kind)} {fault.impairs && 'fault '}
          {words[fault.state as keyof typeof words] ?? fault.state}
        </b>{' '}
        <span className="text-dim">· {fault.title}</span>
      </p>
      <span className="ml-auto text-xs whitespace-nowrap text-dim">
        heals by itself at {formatClock(fault.healsAtUnixMs)} ·{' '}
        <Countdown to={fault.healsAtUnixMs} className="text-sm font-semibold text-fault" />
      </span>
      <Button
        needsEngine
        look="fault"
        size="sm"
        disabled={fault.state === 'healing'}
        onClick={() => ask({ kind: 'heal', clusterId: cluster.clusterId, faultId: fault.faultId })}
      >
        Heal now
      </Button>
    </section>
  ));
}

function Icon({ of: { pausesNodes, links } }: { of: FaultView }) {
  const Shape = pausesNodes ? CirclePause : links.length > 0 ? Scissors : Zap;
  return <Shape aria-hidden className="size-4 shrink-0 text-fault" />;
}
