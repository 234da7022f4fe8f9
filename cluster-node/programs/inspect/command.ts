/**
 * The `inspect` command: text for people, `--json` for programs. Exit code 0: intact; 1: would start with damage; 5:
 * would refuse to start.
 */
import { statSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { formatBallot } from '../../shared/contract/cluster/ballot.ts';
import { nodeExitCodes } from '../../shared/contract/common/exit-codes.ts';
import {
  type DataFolderReport,
  inspectDataFolder,
  dataFolderOwnerPid,
  type LogRecordRange,
  type LogSegmentReport,
} from './inspect.ts';
import { renderFlightRecord } from './recording.ts';

const exitCodes = { sound: 0, faulty: 1, refuses: nodeExitCodes.dataRefused } as const;
const SHOWN_FAULTY = 20;

export async function runInspectCommand(argv: readonly string[]): Promise<number> {
  const options = {
    data: { type: 'string' },
    json: { type: 'boolean' },
    records: { type: 'string' },
    recording: { type: 'boolean' },
    from: { type: 'string' },
    to: { type: 'string' },
  } as const;
  const { values } = parseArgs({ args: [...argv], options });
  if (values.data === undefined) throw new Error('--data DIR is missing');
  if (statSync(values.data, { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new Error(`--data ${values.data}: no such directory`);
  if (values.recording) {
    await print(await renderFlightRecord(values.data, values));
    return 0;
  }
  if (values.from !== undefined || values.to !== undefined) throw new Error('--from and --to need --recording');
  const records = values.records === undefined ? null : rangeOf(values.records);
  const owner = dataFolderOwnerPid(values.data);
  const report = await inspectDataFolder(values.data, records);
  const output = values.json
    ? JSON.stringify({ ...report, isInUse: owner !== null }, null, 2)
    : formatDataFolderReport(report, owner);
  await print(output);
  return exitCodes[report.verdict];
}

/** Waits for the write, because a pipe's buffer is limited and the process exits right afterwards. */
function print(output: string): Promise<unknown> {
  // A reader such as `head` may leave early.
  process.stdout.on('error', () => undefined);
  return new Promise((resolve) => process.stdout.write(`${output}\n`, resolve));
}

function rangeOf(text: string): LogRecordRange {
  const match = /^(\d+)\.\.(\d+)$/.exec(text);
  if (match === null) throw new Error(`--records ${text}: expected two record numbers, FROM..TO`);
  return { from: Number(match[1]), upTo: Number(match[2]) };
}

export function formatDataFolderReport(report: DataFolderReport, owner: number | null): string {
  const { superblock, mark, segments, snapshots, incoming, state, damages, faulty } = report;
  const lines = [`directory     ${report.dataDir}`];
  if (owner !== null)
    lines.push(`in use        by a running node${owner > 0 ? ` (pid ${owner})` : ''}: the end of its log may move`);
  const whose = superblock.contents;
  lines.push(`superblock    ${superblock.intactCopies} of 4 copies intact`);
  if (whose !== null)
    lines.push(
      `              node ${whose.nodeId}, member ${whose.memberSlot} of ${whose.clusterId}, disk ${whose.incarnation}`,
    );
  const slots = mark.slots.map((slot) => slot ?? 'damaged').join(', ');
  lines.push(
    `synced mark   ${mark.upTo === null ? 'unreadable' : `record ${mark.upTo}`}${slots ? ` (slots: ${slots})` : ''}`,
  );
  lines.push(`segments      ${segments.length}`, ...segments.map(segmentLine));
  lines.push(
    `snapshots     ${snapshots.length}`,
    ...snapshots.map(
      ({ file, sizeBytes, sha256, damage }) =>
        `  ${file}  ${sizeBytes} bytes  ${damage ?? `intact, SHA-256 ${sha256}`}`,
    ),
    ...incoming.map(({ file, sizeBytes }) => `  ${file}  ${sizeBytes} bytes fetched so far`),
    `known disks   ${describeKnownDisks(report)}`,
    `quarantine    ${describeQuarantine(report)}`,
  );
  if (state !== null)
    lines.push(
      `state         promised ${formatBallot(state.promised)}, decided up to slot ${state.decidedUpTo}, ${state.undecided} undecided entries`,
      `              in a snapshot up to slot ${state.baseSlot}, entries from slot ${state.firstSlot} on`,
    );
  lines.push(`damage        ${whose === null && segments.length > 0 ? 'unknown' : damages.length}`);
  for (const { file, offset, endOffset, recordNumber, kind, text } of damages)
    lines.push(
      `  ${file}, offset ${offset} to ${endOffset}${recordNumber === null ? '' : `, record ${recordNumber}`}: ${kind}: ${text}`,
    );
  for (const { slot, ballot } of faulty.slice(0, SHOWN_FAULTY))
    lines.push(
      `  slot ${slot} is faulty, accepted under ${ballot === null ? 'an unknown ballot' : formatBallot(ballot)}`,
    );
  if (faulty.length > SHOWN_FAULTY) lines.push(`  and ${faulty.length - SHOWN_FAULTY} more faulty slots`);
  for (const { number, kind, segment, offset, slot, ballot, payloadBytes, life, isWhole } of report.records)
    lines.push(
      `record ${number}  ${kind}  segment ${segment}, offset ${offset}  slot ${slot}  ballot ${formatBallot(ballot)}  ` +
        `${payloadBytes} bytes  life ${life}${isWhole ? '' : '  payload damaged'}`,
    );
  lines.push(`verdict       ${report.verdict}: ${report.reason}`);
  // The folder once held a node; it is not merely a wrong path.
  if (report.verdict === 'refuses' && (superblock.contents !== null || segments.length > 0))
    lines.push('              replace the node: the other nodes have its data, and the new node can use the same host');
  return lines.join('\n');
}

function describeKnownDisks({ knownDisks }: DataFolderReport): string {
  if (knownDisks === null) return 'no other member has connected yet';
  if (knownDisks.contents === null) return `damaged: ${knownDisks.damage}`;
  const disks = Object.entries(knownDisks.contents);
  if (disks.length === 0) return 'no other member has connected yet';
  const inWord = ([member, { incarnation, syncedUpTo }]: (typeof disks)[number]) =>
    `member ${member} has ${incarnation} with record ${syncedUpTo}`;
  return disks.map(inWord).join(', ');
}

function describeQuarantine({ quarantine }: DataFolderReport): string {
  if (quarantine === null) return 'none';
  if (quarantine.contents === null) return `damaged: ${quarantine.damage}`;
  const { reason, atUnixMs, trustedUpTo, count, isOver } = quarantine.contents;
  const when = Number.isNaN(new Date(atUnixMs).getTime()) ? `time ${atUnixMs}` : new Date(atUnixMs).toISOString();
  const what = isOver ? 'over, the state was rebuilt' : `in force, snapshots are trusted up to slot ${trustedUpTo}`;
  return `${what}; entered at ${when}, ${count} in a row: ${reason}`;
}

function segmentLine({
  file,
  usedBytes,
  sizeBytes,
  firstRecord,
  lastRecord,
  records,
  slots,
  ballots,
}: LogSegmentReport): string {
  // Even an empty segment has a header.
  if (usedBytes === 0)
    return `  ${file}  ${sizeBytes} bytes, not read: records cannot be verified without the superblock`;
  if (firstRecord === null) return `  ${file}  prepared, no records`;
  const counts = Object.entries(records).map(([kind, count]) => `${count} ${kind}`);
  const span = slots === null ? 'no slots' : `slots ${slots.from} to ${slots.upTo}`;
  const under = ballots === null ? '' : `, ballots ${formatBallot(ballots.from)} to ${formatBallot(ballots.upTo)}`;
  return `  ${file}  records ${firstRecord} to ${lastRecord}, ${usedBytes} of ${sizeBytes} bytes used: ${counts.join(', ')}; ${span}${under}`;
}
