/** The faults of a cluster. Active ones show a countdown and how many messages each node has dropped. The status band heals all of them. */
import { type ClusterView, type FaultView, mayBeActiveFault } from '../../../../electron/contract/model/model.ts';
import { openChangeDialog } from '../../../dialogs/requests.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { Collapsible } from '../../../ui/collapsible.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { Countdown, UnknownValue } from '../../../ui/figures.tsx';
import { NodeColourSwatch } from '../../../ui/swatch.tsx';
import { formatCount, formatTimestamp } from '../../../words/format.ts';

/** One drill can leave a dozen ended faults, which would fill the page. */
const ENDED_SHOWN = 2;

export function FaultList({ cluster }: { cluster: ClusterView }) {
  const faults = [...cluster.faults].sort((a, b) => b.injectedAtUnixMs - a.injectedAtUnixMs);
  const earlier = faults.filter((fault) => !mayBeActiveFault(fault)).slice(ENDED_SHOWN);
  const list = (some: readonly FaultView[]) => (
    <ul className="grid gap-2">
      {some.map((fault) => (
        <Fault key={fault.faultId} fault={fault} cluster={cluster} />
      ))}
    </ul>
  );
  return (
    <Card title="Faults">
      {list(faults.filter((fault) => !earlier.includes(fault)))}
      {earlier.length > 0 && (
        <div className="mt-2">
          <Collapsible title={`Earlier faults (${earlier.length})`}>{list(earlier)}</Collapsible>
        </div>
      )}
    </Card>
  );
}

function Fault({ fault, cluster }: { fault: FaultView; cluster: ClusterView }) {
  const holding = mayBeActiveFault(fault);
  return (
    <li className={cn('rounded-lg border px-3.5 py-2.5', holding ? 'border-fault bg-faultwash' : 'border-line')}>
      <div className="flex items-center gap-3">
        <b className={cn('font-semibold', holding && 'text-fault')}>{stateOf(fault)}</b>
        <span className="name min-w-0">{fault.title}</span>
        <span className="whitespace-nowrap text-faint" title={fault.faultId}>
          {formatTimestamp(fault.injectedAtUnixMs)}
        </span>
        {holding && (
          <span className="ml-auto flex items-center gap-3">
            {fault.command?.failure?.kind !== 'stillHeld' && (
              <Countdown to={fault.healsAtUnixMs} className="font-semibold text-fault" />
            )}
            {cluster.faults.filter(mayBeActiveFault).length > 1 && (
              <Button
                needs="heal"
                variant="fault"
                size="sm"
                disabled={fault.state === 'healing'}
                onClick={() => openChangeDialog({ kind: 'heal', clusterId: cluster.clusterId, faultId: fault.faultId })}
              >
                Heal this fault…
              </Button>
            )}
          </span>
        )}
      </div>
      <Proof fault={fault} cluster={cluster} />
      {fault.command && (
        <p className="text-xs text-dim [overflow-wrap:anywhere]">
          Undo:{' '}
          <code className="font-mono whitespace-pre-wrap [font-variant-ligatures:none]">{fault.command.undo}</code>
        </p>
      )}
      {fault.command?.failure && <FailureNote failure={fault.command.failure} className="mt-2" />}
      {fault.nodes.map(
        (node) => node.failure !== null && <FailureNote key={node.nodeId} failure={node.failure} className="mt-2" />,
      )}
    </li>
  );
}

const stateWords: Record<FaultView['state'], string> = {
  injecting: 'Being injected',
  active: 'Active',
  healing: 'Being healed',
  healed: 'Healed',
  expired: 'Expired',
  notInjected: 'Not injected',
  unknown: 'Unknown: a node does not respond',
};

function stateOf({ state, command }: FaultView): string {
  if (command && state === 'unknown') return 'Unknown';
  return command?.failure && state === 'active' ? 'Not undone' : stateWords[state];
}

function Proof({ fault, cluster }: { fault: FaultView; cluster: ClusterView }) {
  return (
    <dl className="mt-1.5 flex flex-wrap gap-x-5 gap-y-1 text-xs">
      {fault.nodes.map((applied) => {
        const node = cluster.nodes.find((each) => each.nodeId === applied.nodeId);
        return (
          <div key={applied.nodeId} className="flex items-center gap-1.5">
            <dt className="name flex items-center gap-1.5 text-dim">
              <NodeColourSwatch memberSlot={node?.memberSlot ?? 0} />
              {node?.name ?? applied.nodeId}
            </dt>
            <dd>
              {applied.state === 'unknown' ? (
                <UnknownValue />
              ) : (
                <>
                  {applied.state}
                  {(fault.actsIn === 'kernel' || fault.links.length > 0 || (fault.impairs?.lossRatio ?? 0) > 0) &&
                    applied.droppedMessages !== null &&
                    `, ${formatCount(applied.droppedMessages)} dropped`}
                </>
              )}
            </dd>
          </div>
        );
      })}
    </dl>
  );
}
