/** Lists who changed which keys and when, and undoes changes. */
import type { ListedKeyChange } from '../../../cluster-node/shared/contract/clients/key-changes.ts';
import {
  keyPatternProblem,
  MAX_KEY_PATTERNS,
  TOO_MANY_PATTERNS_MESSAGE,
} from '../../../cluster-node/shared/contract/clients/key-selection.ts';
import {
  type RevisionSpans,
  parseRevisionSpans,
  formatRevisionSpans,
} from '../../../cluster-node/shared/contract/clients/revision-spans.ts';
import {
  stampAuthorText,
  changedKeysText,
  describePutsAndDeletes,
  formatKeyCount,
  NO_MATCHING_CHANGES_MESSAGE,
  throughLastSecond,
} from '../../contract/keys/change-list.ts';
import {
  skippedKeyCount,
  describeSkippedKeys,
  runKeyUndo,
  type KeyUndoRequest,
  type KeyUndoPreview,
  type KeyUndoProgress,
  type KeyUndoPreviewRequest,
} from '../../contract/keys/key-undo.ts';
import type { ArchiveAccess } from '../../contract/keys/kv.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatZonedTime, isRelativeTime } from '../../shared/times.ts';
import { formatRerunCommand, formatSynodCommand, type OptionOverrides } from '../printing/rerun-command.ts';
import { runBatches, withBatchProgress } from '../running/batches.ts';
import { defineCommand, type OptionValues } from '../parsing/command.ts';
import { confirmPreview } from '../running/consent.ts';
import { CommandFailure, Interrupted, UsageError } from '../printing/errors.ts';
import { toCliFailure } from '../printing/failure.ts';
import { printNote, printResult } from '../printing/result.ts';
import { setRerunOptions } from '../starting/with-engine.ts';
import { fetchStoredCluster } from '../parsing/find.ts';
import {
  periodFromOptions,
  repeatedOption,
  parseTimeOption,
  integerParser,
  previewedChangeOptions,
} from '../parsing/options.ts';
import { formatTable } from '../printing/table.ts';
import {
  callClusterWithAdvice,
  readArchiveAccess,
  ageIdentityOption,
  parseKvKey,
  parseRevision,
  readClusterWithAdvice,
  currentKvReadOptions,
  stampColumns,
  missingHistoryLines,
  resolveKvReadTarget,
} from './data.ts';

const pickOptions = {
  '--match <pattern>': repeatedOption('select only keys that match this glob pattern, in which * also matches slashes'),
  '--by <name>': 'select only changes made by this user, certificate, address or operator (exact match)',
  '--deletions': 'select only changes that deleted keys',
};
const targetOptions = {
  '--revision <number>': 'revision or revisions to revert; for example, 341-350+352 means 341 to 350, and 352',
  '--to <time>':
    'go back to this time by reverting later changes: a relative time (15m), a time of day (14:02), or a date and time',
  ...pickOptions,
};

export const keyChangeCommands = [
  defineCommand('kv changes [prefix]', {
    about: 'list who changed keys and when, one revision per line, newest first',
    options: {
      ...currentKvReadOptions,
      '--from <time>': 'start of the period: a relative time (15m), a time of day (14:02), or a date and time',
      '--to <time>': 'end of the period, in the same format as --from',
      ...pickOptions,
      '--revision <number>': 'list only this revision and earlier revisions',
      '--count <n>': { about: 'maximum number of changes to list', parse: integerParser(1, 1000), default: 50 },
      ...ageIdentityOption,
    },
    prepare({ prefix = '', match, from, to, by = '', deletions: onlyDeletions = false }) {
      const period = from === undefined ? null : periodFromOptions({ from, to: to ?? 'now' });
      const toUnixMs = to === undefined ? null : (period?.toUnixMs ?? parseTimeOption('--to', to));
      const fromUnixMs = period?.fromUnixMs ?? null;
      const end = toUnixMs === null ? null : throughLastSecond(toUnixMs);
      return { prefix: parseKvKey(prefix), match: parsePatterns(match), fromUnixMs, toUnixMs: end, by, onlyDeletions };
    },
    async run(given, client, filter) {
      const { revision: upTo, ...where } = await resolveKvReadTarget(client, given);
      const order = { ...where, ...filter, upTo, limit: given.count };
      const ask = (archive?: ArchiveAccess) =>
        readClusterWithAdvice(client, client.keys.changes, { ...order, archive });
      // A plain listing of the latest changes skips the archived log at first, so that it does not wait for a replay.
      const isPlain = [given.from, given.to, given.revision, given.identity].every((one) => one === undefined);
      let list = await ask(isPlain ? undefined : where.archive);
      if (list.changes.length === 0 && list.unread?.archivedUpTo) list = await ask(where.archive);
      const unread = missingHistoryLines(list.unread);
      const none = [
        ...unread,
        unread.length > 0 ? NO_MATCHING_CHANGES_MESSAGE : 'The history contains no matching changes.',
      ];
      const columns = {
        revision: (one: ListedKeyChange) => one.revision,
        change: describePutsAndDeletes,
        keys: changedKeysText,
        ...stampColumns(list.changes),
      };
      printResult(given, list, () => formatTable(list.changes, columns) ?? none);
      const { name, settings } = await fetchStoredCluster(client, given.cluster);
      if (list.changes.length > 0) printNote(...unread);
      if (list.hasUnrecorded)
        printNote('Changes without a recorded time and author are not shown. To see them, omit --from, --to and --by.');
      if (settings?.recordChanges !== true)
        printNote(
          `${name} does not record the time and author of changes. To turn that on: synod cluster configure ${name} --record-changes on`,
        );
      if (list.next === null) return;
      const start = given.from && isRelativeTime(given.from) ? { '--from': exactly(filter.fromUnixMs ?? 0) } : {};
      printNote(`For older changes: ${formatRerunCommand({ ...start, '--revision': String(list.next) })}`);
    },
  }),
  defineCommand('kv undo [prefix]', {
    about: 'preview and revert key changes by writing the previous values back',
    notes: `
A key is skipped if it was modified again after the changes that you are reverting.
If an undo is interrupted, run the command that it prints. Do not repeat a command with a
relative time such as --to 10m, because it would select a different period.`,
    args: {
      prefix: "revert only keys with this prefix ('' for all keys); required with --to, unless you use --match",
    },
    options: {
      ...targetOptions,
      '--seen <revision>':
        'keep changes made after this revision; you need not set this yourself, because Synod includes it in the commands that it suggests',
      ...ageIdentityOption,
      ...previewedChangeOptions,
    },
    prepare: async (given) => ({
      target: targetOf(given),
      prefix: parseKvKey(given.prefix ?? ''),
      seen: parseRevision(given.seen),
      match: parsePatterns(given.match),
      archive: await readArchiveAccess(given),
    }),
    async run(given, client, question) {
      const { clusterId, name } = await fetchStoredCluster(client, given.cluster);
      const preview = await callClusterWithAdvice(client, client.keys.previewUndo, { clusterId, ...question });
      const { plan, tallies, change } = preview;
      // With --seen, run even if nothing is left to write. The run finds the previous run's revisions, which are needed to
      // reverse the undo.
      if (plan.total === 0 && !(given.yes && question.seen !== null))
        return printResult(given, { tallies, revisions: [], undoCommand: null }, withoutWrites(preview));
      const { target } = question;
      const time = target.kind === 'since' ? { '--to': exactly(target.atUnixMs) } : {};
      const pinned = { ...time, '--seen': String(plan.seen) };
      // A relative time moves: when the command is repeated, "10m" may fall between the mistake and its undo.
      const hasMoved = preview.coversUndo && isRelativeTime(given.to ?? '');
      if (hasMoved && given.yes)
        printNote(`"${given.to}" refers to a different time on each run, so --yes is ignored here.`);
      const more = change === null ? [] : [`  ${describe(change)}`];
      const shown = { ...preview, warnings: [...(preview.notes ?? []), ...preview.warnings] };
      await confirmPreview({ ...given, yes: given.yes && !hasMoved }, shown, { more, pinned });
      const goOn = { ...pinned, '--yes': true } as const;
      setRerunOptions(client, goOn);
      const undoHint = (spans: RevisionSpans) =>
        spans.length === 0
          ? null
          : formatSynodCommand(['kv', 'undo', '--revision', formatRevisionSpans(spans), '--cluster', name]);
      const done = await follow(
        client,
        { clusterId, plan, archive: question.archive, why: given.why ?? null },
        { goOn, undoHint },
      );
      const undoCommand = undoHint(done.revisions);
      printResult(given, { tallies: done.tallies, revisions: done.revisions, undoCommand }, () => [
        done.outcome,
        ...describeSkippedKeys(done.tallies).filter((line) => !preview.warnings.includes(line)),
        ...(undoCommand === null ? [] : [`To revert this undo: ${undoCommand}`]),
      ]);
    },
  }),
];

const exactly = (unixMs: number) => new Date(unixMs).toISOString();

function parsePatterns(patterns: string[] = []): string[] {
  if (patterns.length > MAX_KEY_PATTERNS)
    throw new UsageError(`--match is specified ${patterns.length} times: ${TOO_MANY_PATTERNS_MESSAGE}`);
  for (const pattern of patterns) {
    const problem = keyPatternProblem(parseKvKey(pattern));
    if (problem !== null) throw new UsageError(`--match "${pattern}" is not valid: ${problem}`);
  }
  return patterns;
}

function targetOf(
  given: OptionValues<typeof targetOptions> & { prefix?: string | undefined },
): KeyUndoPreviewRequest['target'] {
  const { prefix, revision, to, by = '', deletions: onlyDeletions = false } = given;
  if (revision !== undefined && to === undefined) {
    if (by !== '' || onlyDeletions)
      throw new UsageError('--by and --deletions can be used with --to, but not with --revision');
    const spans = parseRevisionSpans(revision);
    if (spans !== null) return { kind: 'revisions', spans };
    throw new UsageError(`"${revision}" is not a revision. "synod kv changes" lists revisions`);
  }
  if (to === undefined || revision !== undefined)
    throw new UsageError(
      'specify either --revision, or a prefix with --to. "synod kv changes" lists revisions and times',
    );
  if (prefix === undefined && given.match === undefined)
    throw new UsageError("--to needs a prefix or --match. For all keys, specify an empty prefix: ''");
  return { kind: 'since', atUnixMs: parseTimeOption('--to', to), by, onlyDeletions };
}

function describe(change: ListedKeyChange): string {
  const { stamp, revision, isOneKey } = change;
  const keys = isOneKey ? changedKeysText(change) : `(${changedKeysText(change)})`;
  const made = stamp === null ? '' : ` at ${formatZonedTime(stamp.atUnixMs)}, by ${stampAuthorText(stamp)}`;
  return `Revision ${revision} ${describePutsAndDeletes(change)} ${keys}${made}.`;
}

/** The output of an undo with nothing to write. Throws CommandFailure if all of its keys had to be skipped. */
function withoutWrites({ title, tallies, notes = [], warnings }: KeyUndoPreview): () => string[] {
  const same = tallies.same.count;
  if (same === 0 && skippedKeyCount(tallies) > 0)
    throw new CommandFailure({
      kind: 'refused',
      message: `${title}: no key can be reverted. ${warnings.join(' ')}`,
      nextStep:
        'Nothing was changed. To restore an earlier value of a single key anyway: synod kv restore KEY --revision N',
    });
  const why =
    same === 0
      ? 'no matching key was changed'
      : `${formatKeyCount(same)} ${same === 1 ? 'is' : 'are'} already in the earlier state`;
  return () => [`${title}.`, `Nothing to undo: ${why}.`, ...notes, ...warnings];
}

/** Ctrl-C stops after the running step. A failure includes the commands that continue and reverse the undo. */
async function follow(
  client: EngineClient,
  order: KeyUndoRequest,
  { goOn, undoHint }: { goOn: OptionOverrides; undoHint: (spans: RevisionSpans) => string | null },
): Promise<KeyUndoProgress> {
  const state = { last: null as KeyUndoProgress | null };
  const hints = () => {
    const back = undoHint(state.last?.revisions ?? []);
    return [`To continue: ${formatRerunCommand(goOn)}`, back && `To revert the partial undo: ${back}`].filter(Boolean);
  };
  const steps = runKeyUndo((step) => callClusterWithAdvice(client, client.keys.undo, step), order);
  const batches = withBatchProgress(steps, (progress) => progress?.outcome);
  try {
    const last = await runBatches(batches, (progress) => (state.last = progress));
    if (last?.next === null) return last;
  } catch (error) {
    const failure = toCliFailure(error);
    const nextStep = [failure.nextStep, ...(failure.kind === 'noSuchRevision' ? [] : hints())].join('\n');
    throw new CommandFailure({ ...failure, nextStep });
  }
  throw new Interrupted(state.last?.outcome ?? '', hints().join('\n'));
}
