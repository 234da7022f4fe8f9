/** The preview of a change of members: refusals, warnings, the quorum at each stage, and the steps. */
import type { MembersPreview, QuorumAt } from '../../../electron/contract/members.ts';
import { survived } from '../../../electron/contract/survival.ts';
import { cn } from '../../ui/class-names.ts';
import { Objections } from '../../ui/objections.tsx';
import { TableHead } from '../../ui/table-head.tsx';
import { InOrder } from '../in-order.tsx';

export function MembersPreviewView({ preview }: { preview: MembersPreview }) {
  return (
    <div className="grid gap-3" data-testid="members-preview">
      <Objections refusals={preview.refusals} warnings={preview.warnings} remedies={preview.remedies} />
      <QuorumTable quorums={preview.quorums} />
      {survived(preview).map((text) => (
        <p key={text} className="text-dim">
          {text}
        </p>
      ))}
      <InOrder runs={preview.runs} />
    </div>
  );
}

export function QuorumTable({ quorums }: { quorums: readonly QuorumAt[] }) {
  return (
    <table className="w-full overflow-hidden rounded-lg border border-line bg-bg text-left">
      <TableHead columns={['quorum', 'voters', 'needed', 'working', 'further failures']} className="pl-3" />
      <tbody>
        {quorums.map((quorum) => (
          <QuorumRow key={quorum.when} quorum={quorum} />
        ))}
      </tbody>
    </table>
  );
}

function QuorumRow({ quorum }: { quorum: QuorumAt }) {
  const { when, voters, size, working, tolerates } = quorum;
  const stops = tolerates < 0;
  return (
    <tr className="border-t border-line tabular-nums">
      <th scope="row" className="px-3 py-1.5 font-medium">
        {when}
      </th>
      <td className="px-3">{voters}</td>
      <td className="px-3">{size}</td>
      <td className="px-3">{working}</td>
      <td className={cn('px-3', stops ? 'font-semibold text-bad' : tolerates === 0 && 'text-warn')}>
        {stops ? 'writes stop' : tolerates === 0 ? 'none tolerated' : `${tolerates} tolerated`}
      </td>
    </tr>
  );
}
