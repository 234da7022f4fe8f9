/** The log as it is on each node's disk, and which slots are chosen. */
import { InvalidArgumentError } from 'commander';
import { formatBallot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import type {
  DisplayKvOperation,
  DisplaySlotValue,
} from '../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import { pluralize } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { SlotCell, SlotDetail, SlotRows } from '../../contract/monitoring/slots.ts';
import { defineCommand } from '../parsing/command.ts';
import { UsageError } from '../printing/errors.ts';
import { printResult } from '../printing/result.ts';
import type { OutputLines } from '../printing/lines.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import { clusterOption, integerParser } from '../parsing/options.ts';
import { formatGrid } from '../printing/table.ts';

export const slotsCommand = defineCommand('slots [slot]', {
  about: "show the Paxos log on each node's disk, and which slots (log positions) are committed",
  args: { slot: { about: 'log slot to show with its value (default: list the latest slots)', parse: slotNumber } },
  options: {
    ...clusterOption,
    '--from <slot>': { about: 'first slot to show', parse: slotNumber },
    '--count <n>': { about: 'number of slots', parse: integerParser(1, 512), default: 20 },
  },
  prepare({ slot, from, flags }) {
    if (slot && (from || flags.includes('--count')))
      throw new UsageError('specify either one slot, or --from and --count');
  },
  async run({ slot, from = null, count, ...given }, client) {
    const { clusterId } = await awaitObservedCluster(client, given.cluster);
    if (slot !== undefined) {
      const detail = await client.slots.get({ clusterId, slot });
      return printResult(given, detail, () => describeSlot(detail));
    }
    const rows = await client.slots.window({ clusterId, fromSlot: from, count });
    printResult(given, rows, () => describeRows(rows));
  },
});

function slotNumber(text: string): number {
  const slot = Number(text);
  if (!Number.isSafeInteger(slot) || slot < 1) throw new InvalidArgumentError('a slot is a whole number, 1 or higher.');
  return slot;
}

function describeRows({ acceptors, rows }: SlotRows): OutputLines {
  const silent = acceptors.flatMap(({ name, reason }) => (reason === null ? [] : [`${name} is unknown: ${reason}`]));
  const headers = ['slot', 'chosen', ...acceptors.map(({ name }) => name)];
  // Omits the empty slots after the end of the log.
  const head = rows.findLastIndex(({ judgement }) => judgement.state !== 'empty');
  const lines = rows
    .slice(0, head + 1)
    .map(({ slot, judgement, cells }) => [slot, words[judgement.state], ...cells.map(describeCell)]);
  return [formatGrid(headers, lines), ...silent];
}

const words = { chosen: 'yes', open: 'maybe', notChosen: 'not yet', empty: '-' } as const;

function describeCell(cell: SlotCell): string {
  if (cell.state === 'value') return `${formatBallot(cell.ballot)}${cell.kind === 'command' ? '' : ` ${cell.kind}`}`;
  return cell.state === 'none' ? '-' : cell.state;
}

function describeSlot({ acceptors, row, value, valueFrom }: SlotDetail): OutputLines {
  const cells = row.cells.map((cell, at) => [
    acceptors[at]?.name ?? null,
    describeCell(cell),
    acceptors[at]?.reason ?? '',
  ]);
  return [
    `slot ${row.slot}: ${row.judgement.reason}`,
    formatGrid(['node', 'has', ''], cells),
    value === null
      ? 'None of the responding nodes has an undamaged copy of the value.'
      : describeValue(value).map((line, at, all) => (at === all.length - 1 ? `${line} (from ${valueFrom})` : line)),
    ...(value?.kind === 'command' ? ['The log contains only the request. To see its result, read the keys.'] : []),
  ];
}

function describeValue(value: DisplaySlotValue): string[] {
  switch (value.kind) {
    case 'noOp':
      return ['a no-op: it changes nothing'];
    case 'stopEntry':
      return [
        `configuration ${value.configId}: ${value.members.map(({ name, role }) => `${name} (${role})`).join(', ')}`,
      ];
    case 'unreadable':
      return [`${pluralize(value.bytes.byteCount, 'byte')} that cannot be decoded: ${value.reason}`];
    case 'command': {
      const lines = value.operations.map(
        ({ branch, operation }) => `${branch === 'always' ? '' : `${branch} `}${inWords(operation)}`,
      );
      const more = value.operationCount - lines.length;
      return [
        ...(value.condition === null ? [] : [`if ${value.condition}`]),
        ...lines,
        ...(more > 0 ? [`and ${more} more`] : []),
      ];
    }
  }
}

/** Keys and values are quoted, so that each operation stays on one line. */
function inWords(operation: DisplayKvOperation): string {
  const quoted = JSON.stringify;
  switch (operation.kind) {
    case 'put':
      return `put ${quoted(operation.key.text)} = ${quoted(operation.value.text)}${operation.lease === undefined ? '' : ` on lease ${operation.lease}`}`;
    case 'delete':
    case 'range':
      return `${operation.kind} ${quoted(operation.key.text)}${operation.rangeEnd === null ? '' : ` to ${quoted(operation.rangeEnd.text)}`}`;
    case 'compact':
      return `compact up to revision ${operation.revision}`;
    case 'other':
      return operation.name;
  }
}
