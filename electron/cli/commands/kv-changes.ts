/** Who changed which keys and when, and taking that back. */
import { ORPCError } from '@orpc/client';
import type { ListedChange } from '../../../cluster-node/shared/contract/clients/key-changes.ts';
import {
  patternProblem,
  MAX_PATTERNS,
  TOO_MANY_PATTERNS,
} from '../../../cluster-node/shared/contract/clients/key-selection.ts';
import { type Spans, spansIn, spansText } from '../../../cluster-node/shared/contract/clients/revision-spans.ts';
import { byText, changedKeysText, changeText, keyCount, NONE_IN_THE_REST } from '../../contract/change-list.ts';
import {
  keysLeft,
  leftAlone,
  runUndo,
  type UndoOrder,
  type UndoPreview,
  type UndoProgress,
  type UndoQuestion,
} from '../../contract/key-undo.ts';
import type { ArchiveAccess } from '../../contract/kv.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatZonedTime, isRelativeTime } from '../../shared/times.ts';
import { again, commandLine, type OtherOptions } from '../again.ts';
import { runBatches, withProgress } from '../batches.ts';
import { command, type Values } from '../command.ts';
import { agreeToPreview } from '../consent.ts';
import { CommandFailure, failureIn, Interrupted, note, printResult, repeatWith, UsageError } from '../context.ts';
import { storedCluster } from '../find.ts';
import { periodOf, repeated, timeOf, wholeNumber } from '../options.ts';
import { table } from '../table.ts';
import {
  answered,
  archiveAccess,
  identityOption,
  parseKey,
  parseRevision,
  previewedOptions,
  read,
  readNowOptions,
  stampColumns,
  unreadLines,
  whereOf,
} from './data.ts';

const pickOptions = {
  '--match <pattern>': repeated('select only keys that match this glob pattern, in which * also matches slashes'),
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
  command('kv changes [prefix]', {
    about: 'list who changed keys and when, one revision per line, newest first',
    options: {
      ...readNowOptions,
      '--from <time>': 'start of the period: a relative time (15m), a time of day (14:02), or a date and time',
      '--to <time>': 'end of the period, in the same format as --from',
      ...pickOptions,
      '--revision <number>': 'list only this revision and earlier revisions',
      '--count <n>': { about: 'maximum number of changes to list', parse: wholeNumber(1, 1000), default: 50 },
      ...identityOption,
    },
    prepare({ prefix = '', match, from, to, by = '', deletions: onlyDeletions = false }) {
      const period = from === undefined ? null : periodOf({ from, to: to ?? 'now' });
      const toUnixMs = to === undefined ? null : (period?.toUnixMs ?? timeOf('--to', to));
      const fromUnixMs = period?.fromUnixMs ?? null;
      // The list shows seconds, and an end that is copied from a line includes that line.
      const end = toUnixMs !== null && toUnixMs % 1000 === 0 ? toUnixMs + 999 : toUnixMs;
      return { prefix: parseKey(prefix), match: parsePatterns(match), fromUnixMs, toUnixMs: end, by, onlyDeletions };
    },
    async run(given, client, filter) {
      const { revision: upTo, ...where } = await whereOf(client, given);
      await requirePatterns(client, { ...where, ...filter });
      const order = { ...where, ...filter, upTo, limit: given.count };
      const ask = (archive?: ArchiveAccess) =>
        read(client, where.clusterId, () => client.kv.changes({ ...order, archive }));
      // A plain look at the latest changes should not wait for a replay.
      const isPlain = [given.from, given.to, given.revision, given.identity].every((one) => one === undefined);
      let list = await ask(isPlain ? undefined : where.archive);
      if (list.changes.length === 0 && list.unread?.archivedUpTo) list = await ask(where.archive);
      const unread = unreadLines(list.unread);
      const none = [...unread, unread.length > 0 ? NONE_IN_THE_REST : 'The history contains no matching changes.'];
      const columns = {
        revision: (one: ListedChange) => one.revision,
        change: changeText,
        keys: changedKeysText,
        ...stampColumns(list.changes),
      };
      printResult(given, list, () => table(list.changes, columns) ?? none);
      const { name, settings } = await storedCluster(client, given.cluster);
      if (list.changes.length > 0) note(...unread);
      if (list.hasUnrecorded)
        note('Changes without a recorded time and author are not shown. To see them, omit --from, --to and --by.');
      if (settings?.recordChanges !== true)
        note(
          `${name} does not record the time and author of changes. To turn that on: synod cluster configure ${name} --record-changes on`,
        );
      if (list.next === null) return;
      const start = given.from && isRelativeTime(given.from) ? { '--from': exactly(filter.fromUnixMs ?? 0) } : {};
      note(`For older changes: ${again({ ...start, '--revision': String(list.next) })}`);
    },
  }),
  command('kv undo [prefix]', {
    about: 'preview and revert key changes by writing the previous values back',
    notes: `
A key is skipped if it was modified again after the changes that you are reverting.
It is safe to run the command again.`,
    args: {
      prefix: "revert only keys with this prefix ('' for all keys); required with --to, unless you use --match",
    },
    options: {
      ...targetOptions,
      '--seen <revision>':
        'keep changes made after this revision; you need not set this yourself, because Synod includes it in the commands that it suggests',
      ...identityOption,
      ...previewedOptions,
    },
    prepare: async (given) => ({
      target: targetOf(given),
      prefix: parseKey(given.prefix ?? ''),
      seen: parseRevision(given.seen),
      match: parsePatterns(given.match),
      archive: await archiveAccess(given),
    }),
    async run(given, client, question) {
      const { clusterId, name } = await storedCluster(client, given.cluster);
      await requirePatterns(client, { clusterId, ...question });
      const preview = await answered(client, clusterId, () => client.kv.previewUndo({ clusterId, ...question }));
      const { plan, tallies, change } = preview;
      // With --seen, the run finds the revisions of the run before, and so the way back.
      if (plan.total === 0 && !(given.yes && question.seen !== null))
        return printResult(given, { tallies, revisions: [], undoCommand: null }, withoutWrites(preview));
      const { target } = question;
      const time = target.kind === 'since' ? { '--to': exactly(target.atUnixMs) } : {};
      const pinned = { ...time, '--seen': String(plan.seen) };
      // Typed again a little later, "10m" may lie after the mistake and before its undo.
      const hasMoved = preview.coversUndo && isRelativeTime(given.to ?? '');
      if (hasMoved && given.yes)
        note(`"${given.to}" refers to a different time on each run, so --yes is ignored here.`);
      const more = change === null ? [] : [`  ${describe(change)}`];
      const shown = { ...preview, warnings: [...(preview.notes ?? []), ...preview.warnings] };
      await agreeToPreview({ ...given, yes: given.yes && !hasMoved }, shown, { more, pinned });
      const goOn = { ...pinned, '--yes': true } as const;
      repeatWith(client, goOn);
      const wayBack = (spans: Spans) =>
        spans.length === 0 ? null : commandLine(['kv', 'undo', '--revision', spansText(spans), '--cluster', name]);
      const done = await follow(
        client,
        { clusterId, plan, archive: question.archive, why: given.why ?? null },
        { goOn, wayBack },
      );
      const undoCommand = wayBack(done.revisions);
      printResult(given, { tallies: done.tallies, revisions: done.revisions, undoCommand }, () => [
        done.outcome,
        ...leftAlone(done.tallies).filter((line) => !preview.warnings.includes(line)),
        ...(undoCommand === null ? [] : [`To revert this undo: ${undoCommand}`]),
      ]);
    },
  }),
];

const exactly = (unixMs: number) => new Date(unixMs).toISOString();

function parsePatterns(patterns: string[] = []): string[] {
  if (patterns.length > MAX_PATTERNS)
    throw new UsageError(`--match is specified ${patterns.length} times: ${TOO_MANY_PATTERNS}`);
  for (const pattern of patterns) {
    const problem = patternProblem(parseKey(pattern));
    if (problem !== null) throw new UsageError(`--match "${pattern}" is not valid: ${problem}`);
  }
  return patterns;
}

/** The engine of an older console would ignore the patterns and select all keys. It lacks this call too. */
async function requirePatterns(client: EngineClient, { clusterId, match }: { clusterId: string; match: string[] }) {
  if (match.length === 0) return;
  await client.kv.archiveProgress({ clusterId }).catch((error: unknown) => {
    if (!(error instanceof ORPCError) || error.status !== 404) throw error;
    throw new CommandFailure({
      kind: 'engineOfOtherVersion',
      message: 'An older version of Synod is using this state directory, and it does not support --match.',
      nextStep: 'Close that console, and run the command again.',
    });
  });
}

function targetOf(given: Values<typeof targetOptions> & { prefix?: string | undefined }): UndoQuestion['target'] {
  const { prefix, revision, to, by = '', deletions: onlyDeletions = false } = given;
  if (revision !== undefined && to === undefined) {
    if (by !== '' || onlyDeletions)
      throw new UsageError('--by and --deletions can be used with --to, but not with --revision');
    const spans = spansIn(revision);
    if (spans !== null) return { kind: 'revisions', spans };
    throw new UsageError(`"${revision}" is not a revision. "synod kv changes" lists revisions`);
  }
  if (to === undefined || revision !== undefined)
    throw new UsageError(
      'specify either --revision, or a prefix with --to. "synod kv changes" lists revisions and times',
    );
  if (prefix === undefined && given.match === undefined)
    throw new UsageError("--to needs a prefix or --match. For all keys, specify an empty prefix: ''");
  return { kind: 'since', atUnixMs: timeOf('--to', to), by, onlyDeletions };
}

function describe(change: ListedChange): string {
  const { stamp, revision, isOneKey } = change;
  const keys = isOneKey ? changedKeysText(change) : `(${changedKeysText(change)})`;
  const made = stamp === null ? '' : ` at ${formatZonedTime(stamp.atUnixMs)}, by ${byText(stamp)}`;
  return `Revision ${revision} ${changeText(change)} ${keys}${made}.`;
}

/** Throws CommandFailure if no key is as it was, and none can be taken back. */
function withoutWrites({ title, tallies, notes = [], warnings }: UndoPreview): () => string[] {
  const same = tallies.same.count;
  if (same === 0 && keysLeft(tallies) > 0)
    throw new CommandFailure({
      kind: 'refused',
      message: `${title}: no key can be reverted. ${warnings.join(' ')}`,
      nextStep:
        'Nothing was changed. To restore an earlier value of a single key anyway: synod kv restore KEY --revision N',
    });
  const why =
    same === 0
      ? 'no matching key was changed'
      : `${keyCount(same)} ${same === 1 ? 'is' : 'are'} already in the earlier state`;
  return () => [`${title}.`, `Nothing to undo: ${why}.`, ...notes, ...warnings];
}

/** Ctrl-C stops after the running step. A failure has the commands that go on and that go back. */
async function follow(
  client: EngineClient,
  order: UndoOrder,
  { goOn, wayBack }: { goOn: OtherOptions; wayBack: (spans: Spans) => string | null },
): Promise<UndoProgress> {
  const state = { last: null as UndoProgress | null };
  const ways = () => {
    const back = wayBack(state.last?.revisions ?? []);
    return [`To continue: ${again(goOn)}`, back && `To revert the partial undo: ${back}`].filter(Boolean);
  };
  const steps = runUndo((step) => answered(client, order.clusterId, () => client.kv.undo(step)), order);
  const batches = withProgress(steps, (progress) => progress?.outcome);
  try {
    const last = await runBatches(batches, (progress) => (state.last = progress));
    if (last?.next === null) return last;
  } catch (error) {
    const failure = failureIn(error);
    const nextStep = [failure.nextStep, ...(failure.kind === 'noSuchRevision' ? [] : ways())].join('\n');
    throw new CommandFailure({ ...failure, nextStep });
  }
  throw new Interrupted({ kind: 'interrupted', message: state.last?.outcome ?? '', nextStep: ways().join('\n') });
}
