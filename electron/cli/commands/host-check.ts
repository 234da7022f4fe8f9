/** Checks whether hosts are suitable for nodes, tests the connections between them, and fixes problems. */
import { formatDuration } from '../../../cluster-node/shared/contract/common/wording.ts';
import { hostCheckTitle, type LinkCheckResult } from '../../contract/changes/checks.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatSynodCommand, optionToArgv } from '../printing/rerun-command.ts';
import { defineCommand, type OptionValues } from '../parsing/command.ts';
import { requireConsent } from '../running/consent.ts';
import { UsageError } from '../printing/errors.ts';
import { printNote, printResult } from '../printing/result.ts';
import { findHost } from '../parsing/find.ts';
import { makeChange } from '../running/change.ts';
import { withWaitIndicator } from '../running/progress.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { type OutputLines, labelledLines, joinParagraphs } from '../printing/lines.ts';
import { auditReasonOption, millisecondsParser, portOption, yesOption } from '../parsing/options.ts';
import { print } from '../printing/output.ts';
import { formatGrid } from '../printing/table.ts';
import { type CheckedHost, type CheckedHosts, hostCheckReport } from './host-check-report.ts';

const options = {
  '--data-dir <dir>': "data directory to check (default: the SSH user's home directory)",
  '--peer-port <port>': portOption('peer port to check (default: 2380)'),
  '--client-port <port>': portOption('client port to check (default: 2379)'),
  '--heartbeat <ms>': {
    about: 'check whether network and disk latency are low enough for this heartbeat interval (default: 50)',
    parse: millisecondsParser({ min: 1, max: 10_000 }),
  },
  '--election-timeout <ms>': {
    about: 'check whether disk latency is low enough for this election timeout (default: 300)',
    parse: millisecondsParser({ min: 10, max: 60_000 }),
  },
  '--fix <check>':
    'fix the problem that the named check found; Synod shows the repair commands and asks before running them as root',
  ...yesOption,
  ...auditReasonOption,
};
type CheckOptions = OptionValues<typeof options>;

export const hostCheckCommand = defineCommand('host check <hosts...>', {
  about: 'check whether hosts and their network are suitable for running nodes; exit with code 1 if not',
  options,
  prepare({ dataDir = '/', fix, why }) {
    if (why !== undefined && fix === undefined) throw new UsageError('--why needs --fix');
    if (!dataDir.startsWith('/')) throw new UsageError('--data-dir needs an absolute path');
  },
  async run(given, client) {
    const fleet = await client.fleet.get();
    const request = {
      hostIds: given.hosts.map((name) => findHost(fleet, name).hostId),
      dataDir: given.dataDir ?? null,
      peerPort: given.peerPort ?? null,
      clientPort: given.clientPort ?? null,
      heartbeatMs: given.heartbeat ?? null,
      electionTimeoutMs: given.electionTimeout ?? null,
    };
    const check = () => withWaitIndicator(`checking ${given.hosts.join(', ')}`, client.hosts.preflight(request));
    let report = await check();
    if (given.fix !== undefined && (await putRight(client, report.hosts, given.fix, given))) report = await check();
    const ok = [...report.hosts.flatMap(({ items }) => items), ...report.links].every((one) => one.verdict !== 'fail');
    const ports = portOptionsOf(given);
    printResult(given, { ok, ...report }, () => ({
      ...hostCheckReport(report, ports),
      full: () => describe(report, ports),
    }));
  },
});

/** Fixes a problem on all hosts that have it. Returns false if there was nothing to fix. */
async function putRight(
  client: EngineClient,
  hosts: readonly CheckedHost[],
  check: string,
  { yes, why, peerPort, clientPort }: CheckOptions,
): Promise<boolean> {
  const fixable = hosts.flatMap(({ host, items }) =>
    items.flatMap((item) => (item.check === check && item.fix !== null ? [{ host, fix: item.fix }] : [])),
  );
  if (fixable.length === 0) {
    const offered = new Set(hosts.flatMap(({ items }) => items.filter((item) => item.fix).map((item) => item.check)));
    printNote(
      `There is nothing to fix for "${check}".${offered.size === 0 ? '' : ` Fixes are available for: ${[...offered].join(', ')}.`}`,
    );
    return false;
  }
  for (const { host, fix } of fixable) {
    printNote(`${host.name}: ${fix.title}. Commands, run as root:`);
    printScript(fix.commands);
    printNote('To undo:');
    printScript(fix.undo);
  }
  await requireConsent({ yes }, { what: 'Nothing was run.', question: 'Run these commands?' });
  for (const { host, fix } of fixable) {
    const { fixId, commands } = fix;
    const request = { kind: 'hostFix', hostId: host.hostId, check, fixId, commands, peerPort, clientPort } as const;
    await makeChange({ yes: true, why }, client, { request, hasNoRisks: true });
  }
  return true;
}

function printScript(commands: readonly string[]): void {
  print(
    commands.map((command) => labelledLines('  ', command)),
    'stderr',
  );
}

function portOptionsOf({ peerPort, clientPort }: CheckOptions): string[] {
  return [
    ...optionToArgv('--peer-port', peerPort?.toString()),
    ...optionToArgv('--client-port', clientPort?.toString()),
  ];
}

/** The full form: a table for each host. */
function describe(report: CheckedHosts, ports: readonly string[]): OutputLines {
  const parts = report.hosts.map((checked) => describeHost(checked, report.hosts.length > 1, ports));
  if (report.links.length > 0) parts.push(describeLinks(report));
  return joinParagraphs(parts);
}

/** `isBrief`: only counts the checks that passed. */
function describeHost({ host, items }: CheckedHost, isBrief: boolean, ports: readonly string[]): OutputLines {
  const shown = isBrief ? items.filter((item) => item.verdict !== 'pass') : items;
  const rows = shown.map((item) => [hostCheckTitle(item.check), item.verdict, item.found, item.nextStep ?? '']);
  const fixes = shown
    .filter(({ fix }) => fix !== null)
    .map(({ check }) => `To fix it: ${formatSynodCommand(['host', 'check', host.name, ...ports, '--fix', check])}`);
  const passed = items.filter((item) => item.verdict === 'pass').length;
  const head = isBrief ? `${host.name}: ${passed} of ${items.length} checks passed` : [];
  const found = rows.length === 0 ? [] : [formatGrid(['check', 'verdict', 'found', 'next step'], rows)];
  return [head, ...found, ...shown.flatMap((item) => remedyHintsFor(item)), ...fixes];
}

/**
 * A table of connections from rows to columns, with the worst result of the ports. Then a description of each problem.
 */
function describeLinks({ hosts, links }: CheckedHosts): OutputLines {
  const nameOf = new Map(hosts.map(({ host }) => [host.hostId, host.name]));
  const called = hosts.filter(({ host }) => links.some((link) => link.toHostId === host.hostId));
  const rows = called.map(({ host: from }) => [
    from.name,
    ...called.map(({ host: to }) =>
      cell(links.filter((link) => link.fromHostId === from.hostId && link.toHostId === to.hostId)),
    ),
  ]);
  const matrix = formatGrid(['from \\ to', ...called.map(({ host }) => host.name)], rows);
  const wrong = links
    .filter((link) => link.verdict !== 'pass')
    .map(
      (link) =>
        `${link.verdict}: ${nameOf.get(link.fromHostId)} → ${nameOf.get(link.toHostId)} port ${link.port}: ${link.found}.${link.nextStep === null ? '' : ` ${link.nextStep}`}`,
    );
  return ["Round-trip times on the cluster's ports:", matrix, ...wrong];
}

function cell(links: readonly LinkCheckResult[]): string {
  if (links.length === 0) return '-';
  const worst = (['fail', 'unknown', 'warn'] as const).find((verdict) =>
    links.some((link) => link.verdict === verdict),
  );
  const trips = links.flatMap((link) => (link.roundTripMs === null ? [] : [link.roundTripMs]));
  const trip = trips.length === 0 ? null : formatDuration(Math.max(...trips));
  return [trip, worst].filter((part) => part !== null && part !== undefined).join(' ');
}
