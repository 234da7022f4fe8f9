/** Details of the selected slot: whether its value is chosen, when it was decided, the value, and each node's copy. */
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, memo } from 'react';
import { formatBallot } from '../../../../cluster-node/shared/contract/cluster/ballot.ts';
import type {
  DisplayBytes,
  DisplayKvOperation,
  DisplaySlotValue,
} from '../../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import {
  formatBytes,
  pluralizeWithCommas,
  upperFirst,
} from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { SlotCell, SlotDetail } from '../../../../electron/contract/monitoring/slots.ts';
import type { TableColumns } from '../../../../electron/contract/basics/table-columns.ts';
import { engineCalls } from '../../../state/calls.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { AgeLabel, UnknownValue } from '../../../ui/figures.tsx';
import { nodeColour } from '../../../ui/node-colour.ts';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { Table } from '../../../ui/table.tsx';
import { formatCount, formatTimestamp } from '../../../words/format.ts';
import { slotMarkLabels, slotMarkOf } from './mark.ts';
import { SlotMark, SlotVerdictMark, slotVerdictLabels } from './slot-mark.tsx';

/** An open slot may be chosen at any time, so it is read more often. */
const REFRESH_MS = { open: 2000, chosen: 15_000 };

/** Memoised, so that it does not render while the log is scrolled. */
export const SlotDetailCard = memo(function SlotDetailCard(props: { clusterId: string; slot: number }) {
  const { clusterId, slot } = props;
  const { data: detail = null, error: failure } = useQuery(
    engineCalls.slots.get.queryOptions({
      input: { clusterId, slot },
      refetchInterval: ({ state }) => REFRESH_MS[state.data?.row.judgement.state === 'chosen' ? 'chosen' : 'open'],
    }),
  );
  return (
    <Card title={`Slot ${formatCount(slot)}`} aside={<AgeLabel at={detail?.atUnixMs ?? null} />} testId="slot-detail">
      <FailureNote failure={failure} className="mb-2" />
      {detail === null ? (
        failure === null && <BusyIndicator>Reading the slot from all nodes…</BusyIndicator>
      ) : (
        <Detail detail={detail} />
      )}
    </Card>
  );
});

function Detail({ detail }: { detail: SlotDetail }) {
  const { judgement } = detail.row;
  return (
    <div className="grid items-start gap-x-8 gap-y-4 min-[1100px]:grid-cols-2">
      <div className="grid min-w-0 gap-3">
        <p>
          <span className="mr-1.5 inline-flex w-3.5 justify-center align-middle">
            <SlotVerdictMark state={judgement.state} />
          </span>
          <b className="font-semibold" data-testid="slot-judgement">
            {upperFirst(slotVerdictLabels[judgement.state])}.
          </b>{' '}
          <span className="text-dim">{judgement.reason}</span>
        </p>
        <When detail={detail} />
        <SlotValue value={detail.value} from={detail.valueFrom} />
      </div>
      <Copies detail={detail} />
    </div>
  );
}

function When({ detail: { decidedBetween, row } }: { detail: SlotDetail }) {
  if (row.judgement.state !== 'chosen') return null;
  if (decidedBetween === null)
    return (
      <p className="text-dim">
        The commit time of this log entry is unknown. Synod estimates commit times from this console's metrics, which do
        not cover this entry.
      </p>
    );
  const { afterUnixMs, byUnixMs } = decidedBetween;
  return (
    <p className="text-dim">
      Committed {afterUnixMs === null ? 'before' : `between ${formatTimestamp(afterUnixMs)} and`}{' '}
      {formatTimestamp(byUnixMs)}, according to the metrics that this console collected.
    </p>
  );
}

const copyColumns: TableColumns<SlotDetail['acceptors'][number] & { cell: SlotCell }, ReactNode> = {
  node: (one) => one.name,
  has: (one) => {
    const kind = slotMarkOf(one.cell, one);
    if (kind === 'unknown') return <UnknownValue at={one.heardAtUnixMs} />;
    return (
      <span className="flex items-center gap-2">
        <span className="flex w-3.5 justify-center">
          <SlotMark kind={kind} colour={nodeColour(one.memberSlot)} />
        </span>
        {slotMarkLabels[kind]}
      </span>
    );
  },
  ballot: ({ cell }) => ('ballot' in cell && cell.ballot !== null ? formatBallot(cell.ballot) : '–'),
  size: ({ cell }) => (cell.state === 'value' ? formatBytes(cell.valueBytes) : '–'),
  digest: ({ cell }) => (cell.state === 'value' ? cell.digest.toString(16).padStart(8, '0') : '–'),
};

function Copies({ detail: { acceptors, row } }: { detail: SlotDetail }) {
  return (
    <div className="overflow-x-auto">
      <Table
        className="whitespace-nowrap"
        rows={acceptors.map((one, at) => ({ ...one, cell: row.cells[at] as SlotCell }))}
        columns={copyColumns}
        classes={{ ballot: 'font-mono text-xs', digest: 'font-mono text-xs' }}
      />
    </div>
  );
}

/** The value of a slot. `from`: the node whose copy is shown. */
function SlotValue({ value, from }: { value: DisplaySlotValue | null; from: string | null }) {
  if (value === null)
    return <p className="text-dim">None of the responding nodes has an undamaged copy of the value.</p>;
  return (
    <div className="min-w-0">
      <h3 className="eyebrow mb-1">Value, from the disk of {from}</h3>
      <Value value={value} />
    </div>
  );
}

function Value({ value }: { value: DisplaySlotValue }) {
  switch (value.kind) {
    case 'noOp':
      return <p>A new leader wrote this no-op, which changes no data, to fill a gap or as its barrier.</p>;
    case 'stopEntry':
      return (
        <p>
          This log entry changes the cluster's list of members (the new list is version {value.configId}). From the next
          entry on, the members are{' '}
          {value.members.map(({ name, role }) => (role === 'voter' ? name : `${name} (learner)`)).join(', ')}.
        </p>
      );
    case 'unreadable':
      return (
        <>
          <p className="text-warn">This console cannot decode the value: {value.reason}</p>
          <Bytes bytes={value.bytes} label="Bytes of the value" />
        </>
      );
    case 'command':
      return <Command value={value} />;
  }
}

function Command({ value }: { value: Extract<DisplaySlotValue, { kind: 'command' }> }) {
  const { request, condition, operations, operationCount } = value;
  return (
    <>
      {condition !== null && (
        <p className="mb-1">
          if <span className="font-mono text-xs">{condition}</span>
        </p>
      )}
      <ol className="grid gap-1.5">
        {operations.map(({ branch, operation }, at) => (
          // oxlint-disable-next-line react/no-array-index-key -- the operations never change their order
          <li key={at} className="min-w-0">
            {branch !== 'always' && <span className="mr-1.5 text-faint">{branch}</span>}
            <Operation operation={operation} />
          </li>
        ))}
      </ol>
      {operationCount > operations.length && (
        <p className="mt-1 text-faint">
          and {pluralizeWithCommas(operationCount - operations.length, 'operation')} more
        </p>
      )}
      <p className="mt-2 text-xs text-faint">
        request {formatCount(request.sequence)} received by member {request.origin}
      </p>
    </>
  );
}

function Operation({ operation }: { operation: DisplayKvOperation }) {
  switch (operation.kind) {
    case 'put':
      return (
        <>
          put <Key bytes={operation.key} />
          {operation.lease !== undefined && ` on lease ${operation.lease}`}
          <Bytes bytes={operation.value} label="Value" />
        </>
      );
    case 'delete':
    case 'range':
      return (
        <>
          {operation.kind === 'range' ? 'read' : 'delete'} <Key bytes={operation.key} />
          {operation.rangeEnd !== null && (
            <>
              {' '}
              up to <Key bytes={operation.rangeEnd} />
            </>
          )}
        </>
      );
    case 'compact':
      return <>compact up to revision {operation.revision}</>;
    case 'other':
      return <>{operation.name}</>;
  }
}

function Key({ bytes }: { bytes: DisplayBytes }) {
  return <code className="font-mono text-xs font-semibold break-all whitespace-pre-wrap">{inForm(bytes)}</code>;
}

function Bytes({ bytes, label }: { bytes: DisplayBytes; label: string }) {
  const shown = bytes.form === 'hex' ? bytes.text.length / 2 : new TextEncoder().encode(bytes.text).length;
  return (
    <>
      <ScrollRegion
        label={label}
        className="mt-1 max-h-40 overflow-auto rounded-md border border-line bg-bg px-2.5 py-1.5"
      >
        <pre className="font-mono text-xs break-all whitespace-pre-wrap">{inForm(bytes)}</pre>
      </ScrollRegion>
      <p className="mt-0.5 text-xs text-faint">
        {pluralizeWithCommas(bytes.byteCount, 'byte')}
        {bytes.form === 'hex' && ', in hexadecimal'}
        {shown < bytes.byteCount && `, the first ${formatCount(shown)} shown`}
      </p>
    </>
  );
}

function inForm({ text, byteCount }: DisplayBytes): string {
  return byteCount === 0 ? '(empty)' : text;
}
