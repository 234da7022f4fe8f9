import type { ReactNode } from 'react';
import type { QuorumAtStage } from '../../../electron/contract/changes/members.ts';
import type { TableColumns } from '../../../electron/contract/basics/table-columns.ts';
import { cn } from '../../ui/class-names.ts';
import { Table } from '../../ui/table.tsx';

/** The quorum before, during and after a change of members. */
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
