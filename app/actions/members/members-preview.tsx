/** The preview of a change of members: refusals, warnings, the quorum at each stage, and the steps. */
import type { ReactNode } from 'react';
import type { MembersPreview, QuorumAt } from '../../../electron/contract/members.ts';
import { survived } from '../../../electron/contract/survival.ts';
import { type Columns } from '../../../electron/contract/tables.ts';
import { cn } from '../../ui/class-names.ts';
import { Objections } from '../../ui/objections.tsx';
import { Table } from '../../ui/table.tsx';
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
  return <Table isBoxed className="tabular-nums" rows={quorums} columns={quorumColumns} />;
}

const quorumColumns: Columns<QuorumAt, ReactNode> = {
  quorum: (one) => one.when,
  voters: (one) => one.voters,
  needed: (one) => one.size,
  working: (one) => one.working,
  'further failures': ({ tolerates }) => (
    <span className={cn(tolerates < 0 && 'font-semibold text-bad', tolerates === 0 && 'text-warn')}>
      {tolerates < 0 ? 'writes stop' : `${tolerates || 'none'} tolerated`}
    </span>
  ),
};
