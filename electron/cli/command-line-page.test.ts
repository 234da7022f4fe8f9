/**
 * The second half of docs/reference/command-line.md is the help of each command, without what the manual says elsewhere.
 * To write it anew after a change: `npm test -- electron/cli/command-line-page.test.ts -u`
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Command, Help, type Option } from 'commander';
import { expect, it } from 'vitest';
import { settingTexts } from '../contract/model/settings.ts';
import { createCliProgram } from './program.ts';
import { helpTopics } from './parsing/topics.ts';

const PAGE = join(import.meta.dirname, '../../docs/reference/command-line.md');
/** Everything from this heading on is generated. */
const GENERATED = '\n## Shared options\n';
const COLUMNS = 110;
/** The pages that say what the notes of these commands say. */
const EXPLAINED_IN: Readonly<Record<string, string>> = {
  'host maintenance enter': 'Changing nodes',
  'host reboot': 'Changing nodes',
  'cluster restore': 'Restore and recovery',
  'cluster undo-restore': 'Restore and recovery',
  'cluster recover': 'The majority is lost',
  'cluster rotate-certificates': 'Certificates',
  'cluster abandon': 'How Synod changes a cluster',
  'standby create': 'Standby clusters',
  'standby promote': 'Standby clusters',
  'standby detach': 'Standby clusters',
  'backup configure': 'Backups',
  'backup verify': 'Backups',
  'alert add': 'Alerts',
  'alert silence': 'Alerts',
  'kv undo': 'Keys, undo and leases',
  'ca import': 'Certificates',
};
const TIME_FORMATS = /: a relative time \(.*?\), a time of day \(14:02\), or a date and time/;

let printed = '';
const program = createCliProgram('', { writeOut: (text) => (printed += text) });
const help = Object.assign(new Help(), { helpWidth: COLUMNS });

type Row = readonly [term: string, text: string];
const rowOf = (option: Option): Row => [option.flags, help.optionDescription(option).replace(TIME_FORMATS, '')];
const rowsOf = ({ options }: Command) => options.filter(({ hidden }) => !hidden).map(rowOf);
const allOf = (command: Command): Command[] => [command, ...command.commands.flatMap(allOf)];
/** A group, such as `host`, only holds its subcommands. */
const isGroup = (command: Command) => command.commands.length > 0 && rowsOf(command).length === 0;
const runnableOf = (command: Command) => allOf(command).filter((one) => !isGroup(one));
const pathOf = (command: Command): string =>
  command.parent ? `${pathOf(command.parent)} ${command.name()}`.trim() : '';
const flagOf = ([term]: Row) => term.replace(/ .*/, '');
const fenced = (lines: string[]) => `\`\`\`text\n${lines.join('\n')}\n\`\`\``;

const keyOf = (row: Row) => flagOf(row) + row[1];
const indented = (text: string) => help.boxWrap(text, COLUMNS - 2).replace(/^(?=.)/gm, '  ');

/** The options that at least five commands have with the same help. */
const shared = [...Map.groupBy(allOf(program).flatMap(rowsOf), keyOf).values()].flatMap((same) => same.slice(4, 5));

/** What stands before a row's name in place of its text, once that text is on the page. */
const references = new Map(shared.map((row) => [keyOf(row), '']));

const isSetting = ([term]: Row) => Object.values(settingTexts).some(({ flag }) => flag === term);
/** The page's introduction says which commands take these. */
const isCommon = (row: Row) =>
  row[0] === 'cluster' || (['--cluster', '--why'].includes(flagOf(row)) && references.get(keyOf(row)) === '');

function aligned(rows: readonly Row[]): string[] {
  const width = Math.max(...rows.map(([term]) => term.length));
  return rows.map(([term, text]) => help.formatItem(term, width, text, help));
}

function notesOf(command: Command): string {
  printed = '';
  command.outputHelp();
  return printed
    .slice(command.helpInformation().length)
    .replace(/^Examples:\n(?: .*\n?)+/m, '')
    .trim();
}

function entryOf(command: Command): string {
  const args = command.registeredArguments.map((one): Row => [one.name(), help.argumentDescription(one)]);
  const page = EXPLAINED_IN[pathOf(command)];
  const notes: Row = ['notes', page === undefined ? notesOf(command) : ''];
  const rows = [...args, ...rowsOf(command), notes].filter((row) => row[1] !== '' && !isCommon(row));
  const byReference = Map.groupBy(rows, (row) => references.get(keyOf(row)));
  const own = byReference.get(undefined) ?? [];
  byReference.delete(undefined);
  for (const row of own) references.set(keyOf(row), `as in ${pathOf(command)}: `);
  return [
    `${pathOf(command)} ${command.usage().replace(/\[(options|command)\] ?/g, '')}`.trim(),
    indented(command.description()),
    ...aligned(own.filter((row) => row !== notes)),
    ...[...byReference].map(([lead, same]) => indented(`${lead}${same.map(flagOf).join(' ')}`)),
    ...(own.includes(notes) ? [indented(notes[1])] : []),
    ...(page === undefined ? [] : [indented(`See "${page}".`)]),
  ].join('\n');
}

it('docs/reference/command-line.md has the help of every command', async () => {
  expect(new Set(shared.map(flagOf)).size, 'a shared option has one meaning').toBe(shared.length);
  const generated = [
    'Every command takes `--help`, and these:',
    fenced(aligned(rowsOf(program))),
    'Where a command below only names an option, it is a [setting](../operating/settings.md) or one of these:',
    fenced(aligned(shared.filter((row) => !isSetting(row)))),
    '## Every command',
    ...program.commands.flatMap((one) => [
      `### synod ${pathOf(one)}`,
      fenced([runnableOf(one).map(entryOf).join('\n\n')]),
    ]),
    ...Object.entries(helpTopics)
      .filter(([name]) => name !== 'files')
      .flatMap(([name, text]) => [`### synod help ${name}`, fenced([text])]),
  ];
  const [written] = readFileSync(PAGE, 'utf8').split(GENERATED);
  await expect(`${written}${GENERATED}\n${generated.join('\n\n')}\n`).toMatchFileSnapshot(PAGE);
});
