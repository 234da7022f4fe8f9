/** Checks several hosts and the connections between them. Problems are listed first. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { useCallback, useState } from 'react';
import {
  formatDuration,
  formatList,
  pluralizeWithCommas,
} from '../../../cluster-node/shared/contract/common/wording.ts';
import {
  type HostCheckResult,
  hostCheckTitle,
  type LinkCheckResult,
} from '../../../electron/contract/changes/checks.ts';
import type { HostView } from '../../../electron/contract/model/model.ts';
import { HostCheckResults, HostCheckVerdictMark, hostCheckVerdictStyles } from '../../dialogs/hosts/check-list.tsx';
import { useHosts } from '../../live/fleet.ts';
import { engineCalls } from '../../state/calls.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { cn } from '../../ui/class-names.ts';
import { Dialog } from '../../ui/dialog.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextWithInlineCode } from '../../ui/prose.tsx';
import { HostChoice, isUsableHost } from './host-choice.tsx';

interface CheckedHost {
  readonly host: HostView;
  readonly items: readonly HostCheckResult[];
}
interface Report {
  readonly hosts: readonly CheckedHost[];
  readonly links: readonly LinkCheckResult[];
}

const usual = { dataDir: null, peerPort: null, clientPort: null, heartbeatMs: null, electionTimeoutMs: null };

/** `hostIds`: these are checked at once. null: the operator selects them. */
export function CheckHostsDialog(props: {
  hostIds: string[] | null;
  onClose: () => void;
  onCreate: (hostIds: string[]) => void;
}) {
  const hosts = useHosts();
  const [picked, setPicked] = useState<readonly string[] | null>(props.hostIds);
  const [asked, setAsked] = useState(props.hostIds);
  const hostIds = picked ?? hosts.filter(isUsableHost).map(({ hostId }) => hostId);
  const { data, error, isFetching, refetch } = useQuery(
    engineCalls.hosts.preflight.queryOptions({ input: asked ? { hostIds: asked, ...usual } : skipToken }),
  );
  const again = useCallback(() => void refetch(), [refetch]);
  const report = error === null ? data : undefined;
  const isReady = report !== undefined && summarizeHostChecks(report).verdict !== 'fail';
  return (
    <Dialog
      open
      onClose={props.onClose}
      size="xl"
      title="Check hosts"
      description="Synod checks each host's settings, disks and clock, and tests the connections between the hosts. Nothing is installed."
      buttons={[
        asked && { label: 'Select hosts', isAside: true, disabled: isFetching, onClick: () => setAsked(null) },
        { label: 'Close', onClick: props.onClose },
        {
          label: isFetching
            ? 'Checking…'
            : asked === null
              ? `Check ${pluralizeWithCommas(hostIds.length, 'host')}`
              : 'Check again',
          needsEngine: true,
          variant: isReady ? 'plain' : 'primary',
          disabled: isFetching,
          obstacle: hostIds.length === 0 && 'Select the hosts to check.',
          onClick: asked === null ? () => setAsked([...hostIds]) : again,
        },
        asked &&
          report && {
            label: isReady ? 'Create cluster…' : 'Create cluster anyway…',
            variant: isReady ? 'primary' : 'plain',
            disabled: isFetching,
            onClick: () => props.onCreate(asked),
          },
      ]}
    >
      <div className="grid gap-4">
        <FailureNote failure={error} />
        {asked === null && <HostChoice hosts={hosts} chosen={hostIds} onChange={setPicked} purpose="check" />}
        {isFetching && !report && (
          <BusyIndicator className="justify-center py-10">
            Checking {pluralizeWithCommas(hostIds.length, 'host')}…
          </BusyIndicator>
        )}
        {report && <ReportView report={report} onFixed={again} />}
      </div>
    </Dialog>
  );
}

const washes = {
  pass: 'border-ok/50 bg-okwash',
  warn: 'border-line bg-raise',
  unknown: 'border-line bg-raise',
  fail: 'border-bad/50 bg-badwash',
};

function VerdictLine({ report }: { report: Report }) {
  const { verdict, headline, detail } = summarizeHostChecks(report);
  const { icon: Icon, tone } = hostCheckVerdictStyles[verdict];
  return (
    <output className={cn('flex gap-2.5 rounded-lg border px-3.5 py-2.5', washes[verdict])} data-testid="check-verdict">
      <Icon aria-hidden className={cn('mt-0.5 size-4 shrink-0', tone)} />
      <span>
        <b className="block text-base font-semibold">{headline}</b>
        <span className="name text-dim">{detail}</span>
      </span>
    </output>
  );
}

function ReportView({ report, onFixed }: { report: Report; onFixed: () => void }) {
  const [shownId, setShownId] = useState<string | null>(null);
  const shown =
    report.hosts.find(({ host }) => host.hostId === shownId) ??
    report.hosts.find(({ items }) => items.some(({ verdict }) => verdict === 'fail')) ??
    report.hosts[0];

  if (shown === undefined) return null;
  return (
    <>
      <VerdictLine report={report} />
      {report.links.length > 0 && <LinkTable hosts={report.hosts.map(({ host }) => host)} links={report.links} />}
      <div className="grid grid-cols-[250px_1fr] items-start gap-4">
        <fieldset className="grid gap-1" aria-label="Hosts">
          {report.hosts.map((checked) => (
            <HostPick
              key={checked.host.hostId}
              checked={checked}
              chosen={checked === shown}
              onChoose={() => setShownId(checked.host.hostId)}
            />
          ))}
        </fieldset>
        <HostCheckResults
          key={shown.host.hostId}
          hostId={shown.host.hostId}
          items={verdicts.flatMap((one) => shown.items.filter(({ verdict }) => verdict === one))}
          onFixed={onFixed}
        />
      </div>
    </>
  );
}

/** The worst first. */
const verdicts = ['fail', 'warn', 'unknown', 'pass'] as const;
const countLabels = { fail: 'failed', warn: 'with a warning', unknown: 'unknown', pass: 'passed' };

function HostPick({ checked, chosen, onChoose }: { checked: CheckedHost; chosen: boolean; onChoose: () => void }) {
  const { host, items } = checked;
  return (
    <button
      type="button"
      aria-pressed={chosen}
      onClick={onChoose}
      className={cn(
        'flex items-center gap-2 rounded-md border px-2.5 py-1.5 text-left',
        chosen ? 'border-edge bg-raise' : 'border-transparent hover:bg-raise',
      )}
    >
      <span className="min-w-0 flex-1 truncate font-medium">{host.name}</span>
      {verdicts.map((verdict) => {
        const count = items.filter((item) => item.verdict === verdict).length;
        const { icon: Icon, tone } = hostCheckVerdictStyles[verdict];
        if (count === 0) return null;
        return (
          <span key={verdict} className="flex items-center gap-0.5 text-xs text-dim tabular-nums">
            <Icon aria-hidden className={cn('size-3.5', tone)} />
            {count}
            <span className="sr-only"> {countLabels[verdict]}, </span>
          </span>
        );
      })}
    </button>
  );
}

const worstOf = ['fail', 'unknown', 'warn', 'pass'] as const;

/**
 * The connections between hosts on the cluster's ports: rows connect to columns. Problems are described below the
 * table.
 */
function LinkTable({ hosts, links }: { hosts: readonly HostView[]; links: readonly LinkCheckResult[] }) {
  const called = hosts.filter((host) => links.some((link) => link.toHostId === host.hostId));
  const nameOf = new Map(hosts.map((host) => [host.hostId, host.name]));
  const wrong = links.filter((link) => link.verdict !== 'pass');
  return (
    <section aria-label="Connections between hosts" className="grid gap-2">
      <div className="overflow-x-auto rounded-lg border border-line">
        <table className="w-full text-sm" aria-label="Round-trip times: rows connect to columns">
          <thead>
            <tr>
              <th scope="col" className="px-3 py-1.5 text-left text-xs font-normal text-faint">
                from ↓ to →
              </th>
              {called.map((to) => (
                <th key={to.hostId} scope="col" className="px-3 py-1.5 text-right font-medium">
                  {to.name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {called.map((from) => (
              <tr key={from.hostId} className="border-t border-line">
                <th scope="row" className="px-3 py-1.5 text-left font-medium">
                  {from.name}
                </th>
                {called.map((to) => (
                  <LinkCell
                    key={to.hostId}
                    links={links.filter((link) => link.fromHostId === from.hostId && link.toHostId === to.hostId)}
                  />
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {wrong.length > 0 && (
        <ul className="grid gap-1 text-sm" aria-label="Problems">
          {wrong.map((link) => (
            <li key={`${link.fromHostId} ${link.toHostId} ${link.port}`} className="flex items-start gap-2">
              <HostCheckVerdictMark verdict={link.verdict} />
              <span className="text-dim">
                <span className="text-text">
                  {nameOf.get(link.fromHostId)} → {nameOf.get(link.toHostId)}, port {link.port}
                </span>
                : {link.found}. <TextWithInlineCode text={link.nextStep ?? ''} />
              </span>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}

function LinkCell({ links }: { links: readonly LinkCheckResult[] }) {
  if (links.length === 0) return <td className="px-3 py-1.5 text-right text-faint">–</td>;
  const worst = worstOf.find((verdict) => links.some((link) => link.verdict === verdict)) ?? 'unknown';
  return (
    <td className="px-3 py-1.5 text-right tabular-nums">
      <span className="inline-flex items-center gap-1.5">
        {worst !== 'pass' && <HostCheckVerdictMark verdict={worst} />}
        {describeLinks(links)}
      </span>
    </td>
  );
}

/** The slowest round trip, or the blocked ports. Both ports are needed. */
function describeLinks(links: readonly LinkCheckResult[]): string {
  const shut = links.filter((link) => link.verdict === 'fail').map((link) => link.port);
  if (shut.length > 0) return shut.length === links.length ? 'blocked' : `port ${shut.join(', ')} blocked`;
  const trips = links.flatMap((link) => link.roundTripMs ?? []);
  return trips.length === 0 ? 'unknown' : formatDuration(Math.max(...trips));
}

type Verdict = HostCheckResult['verdict'];

interface Checked {
  readonly hosts: readonly { host: { name: string }; items: readonly { check: string; verdict: Verdict }[] }[];
  readonly links: readonly { verdict: Verdict }[];
}

/** The result of a check of hosts in one sentence. Only a failure prevents creating a cluster. */
export function summarizeHostChecks({ hosts, links }: Checked): { verdict: Verdict; headline: string; detail: string } {
  /** "swap on db1 and db2". */
  const found = (wanted: Verdict) => {
    const hits = hosts.flatMap(({ host, items }) =>
      items.filter(({ verdict }) => verdict === wanted).map(({ check }) => ({ check, name: host.name })),
    );
    const where = (check: string) => {
      const names = hits.filter((hit) => hit.check === check).map(({ name }) => name);
      return hosts.length === 1 ? '' : ` on ${names.length === hosts.length ? 'all hosts' : formatList(names)}`;
    };
    const ofHosts = [...Map.groupBy(new Set(hits.map(({ check }) => check)), where)].map(
      ([on, checks]) => formatList(checks.map(hostCheckTitle)) + on,
    );
    const { length } = links.filter(({ verdict }) => verdict === wanted);
    return [...ofHosts, ...(length > 0 ? [pluralizeWithCommas(length, 'connection')] : [])].join('; ');
  };
  const [failed, warned, unknown] = [found('fail'), found('warn'), found('unknown')];
  if (failed) return { verdict: 'fail', headline: 'Not ready for a cluster.', detail: `Fix first: ${failed}.` };
  const notes = [warned && `Warnings: ${warned}.`, unknown && `Could not be checked: ${unknown}.`].filter(Boolean);
  if (notes.length === 0) return { verdict: 'pass', headline: 'Ready for a cluster.', detail: 'Every check passed.' };
  return {
    verdict: warned ? 'warn' : 'unknown',
    headline: 'No blocking problems found.',
    detail: notes.join(' '),
  };
}
