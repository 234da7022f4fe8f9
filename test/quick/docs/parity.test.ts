/** The console and the command line can do the same. Each call or action that only one of them uses is listed here, with the reason. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { faultKinds } from '../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { accessChangeSchema } from '../../../electron/contract/keys/users.ts';
import { changeRequestSchema } from '../../../electron/contract/change-kinds.ts';
import { contract } from '../../../electron/contract/contract.ts';
import { actionKinds } from '../../../electron/engine/changes/actions/registry.ts';

const root = join(import.meta.dirname, '../../..');

/** The same thing by different calls, usually because a screen follows what a command reads once. */
const equivalents: readonly (readonly [console: string, commandLine: string])[] = [
  ['health.changes', 'health.list'],
  ['incidents.changes', 'incidents.list'],
  ['journal.watch', 'nodes.log'],
  ['journal.page', 'nodes.log'],
  ['history.live', 'history.query'],
  ['events.watch', 'incidents.activity'],
  ['fleet.changes', 'fleet.get'],
  ['fleet.changes', 'operations.get'],
  ['fleet.changes', 'lab.status'],
  ['hostChange', 'hosts.setConnection'],
  ['nodesStart', 'nodeStart'],
];

const onlyInTheConsole: Readonly<Record<string, string>> = {
  'changes.offers': 'for the command palette',
  'audit.clusters': 'the choices of a filter; the command line takes any name',
  'backups.browse': 'a shell lists folders itself',
  'console.about': 'about the engine behind the window',
  'console.me': 'who is signed in; a command always acts as the owner',
  'drills.grammar': 'completion in the editor',
  'drills.live': 'charts of a running drill; the command prints its steps',
  'history.faults': 'shades the charts',
  'history.marks': 'labels the charts; the command line has the audit',
  'incidents.journal': 'the merged journal of a period; the command line has it in a bundle',
  'incidents.markRead': 'the count of unread incidents',
  'incidents.takeNotifications': 'desktop notifications',
  'keys.activity': 'the chart above the list of changes',
  'lab.load': "the trial's light load; the command line has `demo`",
  'terminals.open': 'at a terminal, there is ssh',
  'terminals.resize': 'at a terminal, there is ssh',
  'terminals.acknowledge': 'at a terminal, there is ssh',
  'terminals.write': 'at a terminal, there is ssh',
};

const onlyOnTheCommandLine: Readonly<Record<string, string>> = {
  'history.catalogue': 'the names of metrics, for queries; the console has fixed charts',
  'history.export': 'OpenMetrics for promtool; the console saves each chart as CSV',
  'history.setPrometheus': 'only `history query` reads from Prometheus',
  'history.status': 'the size of the history file; the charts say what is missing',
  'hosts.resolve': 'shows what the SSH configuration says of a name, before the host is added',
  'keys.revisionAt': 'for --at; the console reads at a revision, and lists the time of each',
  'probes.settle': 'a command that has just started the engine waits for its first probes',
};

/** The two calls that all changes share are compared by their kinds of request. */
const calls = Object.entries(contract)
  .flatMap(([group, own]) => Object.keys(own).map((name) => `${group}.${name}`))
  .filter((call) => call !== 'changes.preview' && call !== 'changes.run');
/** Forms and options for faults are derived from one description, so both have all of them. */
const actions = [...changeRequestSchema.options, ...accessChangeSchema.options]
  .map(({ shape }): string => shape.kind.value)
  .filter((kind) => !faultKinds.some((fault) => fault === kind));

function usedIn(pattern: string): Set<string> {
  const files = globSync(pattern, { cwd: root }).filter((file) => !file.includes('.test.'));
  const source = files.map((file) => readFileSync(join(root, file), 'utf8').replace(/\n\s*\./g, '.')).join('\n');
  // A call is made directly, through TanStack Query, or by a helper that takes it as an argument.
  const isCalled = (call: string) =>
    new RegExp(`\\.${call}(\\(|\\.(\\w+Options|call)\\b)|\\bclient\\.${call},`).test(source);
  const isMade = (kind: string) => new RegExp(`(\\bkind: [^,;\\n]*|request\\()'${kind}'`).test(source);
  return new Set([...calls.filter(isCalled), ...actions.filter(isMade)]);
}

const inConsole = usedIn('app/**/*.{ts,tsx}');
const onCommandLine = usedIn('electron/cli/**/*.ts');
const all = [...calls, ...actions].sort();
const listed = (reasons: object) => Object.keys(reasons).sort();

it('the command line offers every API call and action that the GUI does, apart from the listed exceptions', () => {
  const has = (name: string) => onCommandLine.has(name) || equivalents.some(([one]) => one === name);
  expect(all.filter((name) => inConsole.has(name) && !has(name))).toEqual(listed(onlyInTheConsole));
});

it('the GUI offers every API call and action that the command line does, apart from the listed exceptions', () => {
  // The command palette has every action that the engine offers.
  const has = (name: string) =>
    inConsole.has(name) || name in actionKinds || equivalents.some(([, other]) => other === name);
  expect(all.filter((name) => onCommandLine.has(name) && !has(name))).toEqual(listed(onlyOnTheCommandLine));
});

it('every API call is used by the GUI or the command line, and each pair of calls listed as equivalent is used by both', () => {
  expect(equivalents.filter(([one, other]) => !inConsole.has(one) || !onCommandLine.has(other))).toEqual([]);
  expect(all.filter((name) => !inConsole.has(name) && !onCommandLine.has(name))).toEqual([]);
});
