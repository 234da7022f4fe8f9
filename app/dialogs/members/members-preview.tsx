/** The preview of a change of members: refusals, warnings, the quorum at each stage, and the steps. */
import type { ReactNode } from 'react';
import type { MembershipPreview, QuorumAtStage } from '../../../electron/contract/changes/members.ts';
import { describeToleratedLosses } from '../../../electron/contract/model/survival.ts';
import type { TableColumns } from '../../../electron/contract/basics/table-columns.ts';
import { cn } from '../../ui/class-names.ts';
import { RefusalsAndWarnings } from '../../ui/objections.tsx';
import { Paragraphs } from '../../ui/prose.tsx';
import { Table } from '../../ui/table.tsx';
import { ChangeStepList } from '../ordered-steps.tsx';

export function MembersPreviewView({ preview }: { preview: MembershipPreview }) {
  return (
    <div className="grid gap-3" data-testid="members-preview">
      <RefusalsAndWarnings refusals={preview.refusals} warnings={preview.warnings} remedies={preview.remedies} />
      <QuorumTable quorums={preview.quorums} />
      <Paragraphs texts={describeToleratedLosses(preview)} className="text-dim" />
      <ChangeStepList runs={preview.runs} />
    </div>
  );
}

export function QuorumTable({ quorums }: { quorums: readonly QuorumAtStage[] }) {
  return <Table isBoxed className="tabular-nums" rows={quorums} columns={quorumColumns} />;
}

const quorumColumns: TableColumns<QuorumAtStage, ReactNode> = {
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
