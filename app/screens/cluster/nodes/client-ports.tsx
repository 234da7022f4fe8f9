import { useMutation } from '@tanstack/react-query';
import { isBroken, type PathState } from '../../../../cluster-node/shared/contract/clients/probes.ts';
import { CONSOLE_SLOT } from '../../../../cluster-node/shared/contract/clients/client-service.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { calls } from '../../../state/calls.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { Swatch } from '../../../ui/swatch.tsx';
import { TableHead } from '../../../ui/table-head.tsx';

const words: Readonly<Record<PathState, string>> = {
  untried: 'unknown',
  notWatched: 'not monitored',
  ok: 'responds',
  dropped: '✕ times out',
  rejected: '✕ refused',
  closed: '✕ closed immediately',
  expired: '✕ certificate expired',
  unresolved: '✕ unknown name',
  untrusted: '✕ wrong certificate',
  unanswered: '✕ no response',
};

/** Who reaches which client port. Each row shows the probes of one node, or of this console. */
export function ClientPorts({ cluster: { clusterId, nodes, clients, health } }: { cluster: ClusterView }) {
  const reached = useEngineReached();
  const unwatch = useMutation(calls.probes.unwatch.mutationOptions());
  if (clients === undefined) return null;
  const voters = nodes.filter(({ standing }) => standing === 'voter');
  const callers = [...voters, { memberSlot: CONSOLE_SLOT, name: 'this console' }];
  const pathOf = (from: number, to: number) =>
    (reached ? clients.paths : []).find((path) => path.from === from && path.to === to);
  return (
    <Card title="Client ports" aside="checked every few seconds by opening a new connection and sending a read">
      <div className="overflow-x-auto">
        <table className="w-full border-separate border-spacing-1">
          <TableHead
            columns={['caller ↓ port →', ...voters.map(({ name }) => name)]}
            className="name text-left not-first:px-1 not-first:text-center not-first:text-dim"
          />
          <tbody>
            {callers.map(({ memberSlot: from, name }) => (
              <tr key={from}>
                <th scope="row" className="pr-3 text-left font-medium">
                  <span className="flex items-center gap-2">
                    {from !== CONSOLE_SLOT && <Swatch memberSlot={from} />}
                    {name}
                  </span>
                </th>
                {voters.map(({ memberSlot: to }) => (
                  <PathCell key={to} {...(pathOf(from, to) ?? { state: from === to ? null : 'untried' })} />
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {health.remedies?.some(({ kind }) => kind === 'unwatchPorts') && (
        <div className="mt-2 flex flex-wrap items-center gap-3 text-sm text-dim">
          If you blocked the connections marked ✕ on purpose, Synod can ignore them. Each connection is ignored only
          until it works again.
          <Button needsEngine disabled={unwatch.isPending} onClick={() => unwatch.mutate({ clusterId })}>
            Ignore the failing connections
          </Button>
        </div>
      )}
      <FailureNote failure={unwatch.error} />
    </Card>
  );
}

/** null: a node that has peers does not call itself. */
function PathCell({ state, isThroughSsh }: { state: PathState | null; isThroughSsh?: boolean | undefined }) {
  const shape = 'h-8 min-w-20 rounded-md border border-line px-2 text-center text-xs whitespace-nowrap';
  if (state === null) return <td className={cn(shape, 'border-transparent text-faint')}>–</td>;
  const look = cn(
    isBroken(state) && 'border-bad bg-badwash text-bad',
    state === 'untried' && 'hatched text-unknown',
    state === 'notWatched' && 'border-dashed text-faint',
  );
  return (
    <td className={cn(shape, look)}>
      {words[state]}
      {isThroughSsh && ' through SSH'}
    </td>
  );
}
