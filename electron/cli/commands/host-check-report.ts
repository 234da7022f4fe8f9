/** The result of `host check` at a glance: whether one may go on, and one table for all hosts with problems first. */
import {
  asSentence,
  formatDuration,
  formatList,
  pluralize,
} from '../../../cluster-node/shared/contract/common/wording.ts';
import { type HostCheckResult, hostCheckTitle, type LinkCheckResult } from '../../contract/changes/checks.ts';
import type { HostView } from '../../contract/model/model.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { indented, labelledLines } from '../printing/lines.ts';
import type { Report } from '../printing/report.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import { formatGrid } from '../printing/table.ts';

export interface CheckedHost {
  readonly host: Pick<HostView, 'hostId' | 'name'>;
  readonly items: readonly HostCheckResult[];
}

export interface CheckedHosts {
  readonly hosts: readonly CheckedHost[];
  readonly links: readonly LinkCheckResult[];
}

/** `where`: a host's name, or a connection between two hosts. */
type Result = HostCheckResult & { readonly where: string };
/** The results of one check that have the same verdict. */
type Group = readonly [Result, ...Result[]];

const VERDICTS = ['fail', 'warn', 'unknown', 'pass'] as const;

/** `options`: those that a fix needs too. */
export function hostCheckReport(checked: CheckedHosts, options: readonly string[]): Report {
  const { hosts, links } = checked;
  const names = hosts.map(({ host }) => host.name);
  const groups = groupsOf(checked);
  const problems = groups.filter(([{ verdict }]) => verdict !== 'pass');
  const failed = problems.find(([{ verdict }]) => verdict === 'fail');
  const step = failed && adviceOf(failed);
  const rows = (names.length === 1 ? groups : problems).flatMap((group) => rowsOf(group, names, step));
  const commandsOf = (group: Group) => [...group.flatMap((one) => remedyHintsFor(one)), ...fixHint(group, options)];
  const commands = new Set(problems.filter((group) => group !== failed).flatMap(commandsOf));
  const passed = countChecks(groups) - countChecks(problems);
  const trips = links.flatMap(({ roundTripMs }) => roundTripMs ?? []);
  const summary = [
    ...(names.length === 1 ? [] : [`${pluralize(passed, 'check')} passed on every host.`]),
    ...(trips.length === 0
      ? []
      : [`The longest round trip between the hosts takes ${formatDuration(Math.max(...trips))}.`]),
  ];
  return {
    outcome: verdictOf(problems, names),
    next: failed
      ? [
          labelledLines('next: ', step ?? 'Fix the problem, then check again.'),
          indented([...new Set(commandsOf(failed))]),
        ]
      : [],
    details: [
      rows.length === 0 ? [] : ['', formatGrid(['verdict', 'check', 'hosts', 'found'], rows)],
      commands.size + summary.length === 0 ? [] : '',
      [...commands],
      summary.length === 0 ? [] : summary.join(' '),
    ],
  };
}

/** The worst first. */
function groupsOf({ hosts, links }: CheckedHosts): Group[] {
  const nameOf = new Map(hosts.map(({ host }) => [host.hostId, host.name]));
  const results: Result[] = [
    ...hosts.flatMap(({ host, items }) => items.map((item) => ({ ...item, where: host.name }))),
    ...links.map((link) => ({
      ...link,
      check: `connection to port ${link.port}`,
      where: `${nameOf.get(link.fromHostId)}→${nameOf.get(link.toHostId)}`,
      fix: null,
    })),
  ];
  const sorted = VERDICTS.flatMap((verdict) => results.filter((one) => one.verdict === verdict));
  const groups = Map.groupBy(sorted, ({ check, verdict }) => `${check} ${verdict}`);
  return [...groups.values()].flatMap(([first, ...others]): Group[] => (first ? [[first, ...others]] : []));
}

const countChecks = (groups: readonly Group[]): number => new Set(groups.map(([{ check }]) => check)).size;

function verdictOf(problems: readonly Group[], names: readonly string[]): string {
  const having = (verdict: Result['verdict']) => problems.filter(([one]) => one.verdict === verdict);
  const [failed, unknown, warned] = [having('fail'), having('unknown'), having('warn')];
  const [first] = failed;
  if (first !== undefined) {
    const where =
      first.length > 3 ? `${first[0].where} and ${first.length - 1} more` : formatList(first.map((one) => one.where));
    const count = failed.length;
    return `Do not go on: the check "${hostCheckTitle(first[0].check)}" failed on ${where}${count > 1 ? `, and ${pluralize(count - 1, 'other check')} failed` : ''}.`;
  }
  const caveats = [
    ...(warned.length === 0 ? [] : [pluralize(warned.length, 'warning')]),
    ...(unknown.length === 0 ? [] : [`${pluralize(unknown.length, 'check')} without a result`]),
  ];
  const suitable = names.length === 1 ? `${names[0]} can run a node` : `the ${names.length} hosts can run nodes`;
  return `You can go on: ${suitable}${caveats.length === 0 ? '' : ` (${caveats.join(', ')})`}.`;
}

/** A row for each different finding, with its advice. `shown`: advice that is not repeated. */
function rowsOf(group: Group, names: readonly string[], shown: string | undefined): string[][] {
  const [{ verdict, check }] = group;
  const said = new Set([shown]);
  return [...Map.groupBy(group, ({ found }) => found)].map(([found, same]) => {
    const where = same.map((one) => one.where);
    const advice = adviceOf(same);
    const text = said.has(advice) || advice === undefined ? found : `${asSentence(found)} ${advice}`;
    said.add(advice);
    const isAll = names.length > 1 && names.every((name) => where.includes(name));
    return [verdict, hostCheckTitle(check), isAll ? 'all' : where.join(', '), text];
  });
}

/** If the advice differs between hosts, as in a path, that of the first host stands for the others. */
function adviceOf(results: readonly Result[]): string | undefined {
  const [first, ...others] = results.filter(({ nextStep }) => nextStep !== null);
  if (!first?.nextStep) return undefined;
  const isSame = others.every(({ nextStep }) => nextStep === first.nextStep);
  return isSame ? first.nextStep : `For ${first.where}: ${first.nextStep}`;
}

function fixHint(group: Group, options: readonly string[]): string[] {
  const hosts = group.filter(({ fix }) => fix !== null).map(({ where }) => where);
  const [{ check }] = group;
  const command = formatSynodCommand(['host', 'check', ...hosts, ...options, '--fix', check]);
  return hosts.length === 0 ? [] : [`To fix "${hostCheckTitle(check)}": ${command}`];
}
