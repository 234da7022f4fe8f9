/** The dialog of a change of users, roles or authentication: its form, what it does, and which clients it concerns. */
import type { ReactNode } from 'react';
import { clientName } from '../../../../cluster-node/contract/client-calls.ts';
import { type AccessChange, type JudgedCaller, needsPassword } from '../../../../electron/contract/access.ts';
import { verdictNames } from '../../../../electron/contract/access-words.ts';
import { type ChangedCluster, ChangeDialog } from '../../../actions/change-dialog.tsx';
import { InOrder } from '../../../actions/in-order.tsx';
import { calls, refresh } from '../../../state/calls.ts';
import { cn } from '../../../ui/class-names.ts';
import { Objections } from '../../../ui/objections.tsx';
import { TableHead } from '../../../ui/table-head.tsx';
import { formatCount, plural } from '../../../words/format.ts';

export interface Frame {
  readonly cluster: ChangedCluster;
  readonly onClose: () => void;
}

export function PreviewedChange(
  props: Frame & {
    title: string;
    verb: string;
    isDangerous?: boolean;
    /** null: the form is not complete. */
    change: AccessChange | null;
    /** For a change that sets one. null: none is typed yet, or the two differ. */
    password?: string | null;
    children?: ReactNode;
  },
) {
  const { change, password = null, isDangerous, ...dialog } = props;
  const hasPassword = change !== null && needsPassword(change);
  const isTurnedOn = change?.kind === 'authEnable';
  return (
    <ChangeDialog
      {...dialog}
      size={isTurnedOn ? 'lg' : 'md'}
      look={isDangerous ? 'dangerSolid' : 'primary'}
      testId="key-change"
      asksWhy
      note={isTurnedOn ? 'This console, its backups and its drills keep working.' : ''}
      order={change && { clusterId: props.cluster.clusterId, change }}
      preview={{
        ask: calls.access.preview.call,
        follows: 'typing',
        terms: ({ callers, runs }) => {
          const refused = callers.filter(({ verdict }) => verdict === 'refused' || verdict === 'partlyRefused').length;
          return {
            mayRun: runs.length > 0 && (!hasPassword || password !== null),
            ...(refused > 0 && { verb: `${props.verb}, refusing ${plural(refused, 'client')}`, look: 'dangerSolid' }),
          };
        },
        render: ({ runs, callers, ...objections }) => (
          <div className="grid grid-cols-[minmax(0,1fr)] gap-3" data-testid="access-preview">
            {objections.refusals.length === 0 &&
              (runs.length > 0 ? <InOrder runs={runs} /> : <p className="text-dim">This changes nothing.</p>)}
            {callers.length > 0 && <Callers callers={callers} />}
            {isTurnedOn && runs.length > 0 && objections.refusals.length + callers.length === 0 && (
              <p>No client is known to have sent a request in the last hour. One that does so later needs a user.</p>
            )}
            <Objections {...objections} />
          </div>
        ),
      }}
      run={(order, { why }) =>
        calls.access.change
          .call({ ...order, password: hasPassword ? password : null, why })
          .finally(() => refresh(calls.access.get))
      }
    />
  );
}

const tones = { refused: 'text-bad', partlyRefused: 'text-warn', limited: 'text-text', admitted: 'text-ok' };

function Callers({ callers }: { callers: readonly JudgedCaller[] }) {
  return (
    <table className="w-full border-collapse text-left" data-testid="access-callers">
      <caption className="pb-1 text-left font-medium">What it means for the clients of the last hour</caption>
      <TableHead columns={['client', ['requests', 'text-right'], 'afterwards', 'why']} />
      <tbody>
        {callers.map(({ client, calls: count, verdict, reason }) => (
          <tr key={JSON.stringify(client)} className="border-t border-line align-baseline *:py-1.5 *:pr-3">
            <th scope="row" className="w-1/4 font-normal [overflow-wrap:anywhere]">
              <bdi>{clientName(client)}</bdi>
            </th>
            <td className="text-right">{formatCount(count)}</td>
            <td className={cn('font-semibold whitespace-nowrap', tones[verdict])}>{verdictNames[verdict]}</td>
            <td className="text-dim [overflow-wrap:anywhere]">{reason}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
