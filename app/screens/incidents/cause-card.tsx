/** The cause of what happened in a period, with links to its evidence. */
import { ChartLine, Hand, ScrollText } from 'lucide-react';
import { pluralizeWithCommas } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { CauseEvidence, IncidentExplanation, CauseFinding } from '../../../electron/contract/causes.ts';
import { capitalized, incidentFindingsByRole } from '../../../electron/shared/post-mortem.ts';
import { RemedyButtons } from '../../dialogs/outage/remedy-buttons.tsx';
import { remedyActionsOf } from '../../dialogs/remedy-actions.ts';
import { useCluster } from '../../live/fleet.ts';
import { periodQueryParams, fixedPeriodChoice, type PeriodChoice } from '../../live/period-choice.ts';
import { urlWithQuery, goToQuery } from '../../route/router.ts';
import { Card } from '../../ui/card.tsx';
import { Collapsible } from '../../ui/collapsible.tsx';
import { TextWithInlineCode } from '../../ui/prose.tsx';
import { RunbookLinks } from '../../ui/runbook-link.tsx';
import { formatTimeZone } from '../../words/format.ts';
import { useIncidentSelection } from './address.ts';

const icons = { chart: ChartLine, journal: ScrollText, audit: Hand };

export function IncidentCauseCard({
  explanation,
  isOfBundle,
}: {
  explanation: IncidentExplanation;
  isOfBundle: boolean;
}) {
  return (
    <Card title="Cause" aside={isOfBundle ? 'UTC' : formatTimeZone(explanation.fromUnixMs)} testId="cause">
      <Explained explanation={explanation} clusterId={isOfBundle ? null : explanation.clusterId} />
    </Card>
  );
}

function Explained({ explanation, clusterId }: { explanation: IncidentExplanation; clusterId: string | null }) {
  const { sentence, causes, ruledOut, notKnown, report } = explanation;
  const { reasons, stillDown, todo } = incidentFindingsByRole(explanation);
  const isMain = ({ cause }: CauseFinding) => cause === reasons[0]?.cause;
  const [main, ...alike] = reasons.filter(isMain);
  const more = reasons.filter((one) => !isMain(one)).length;
  // Without a main cause, show all next steps: a leak that has done no harm yet is not a cause, but it has a next step.
  const mainSteps = main ? todo.filter(isMain) : todo;
  // Each next step appears once: those of the main cause at the top, the others with their evidence.
  const advised = new Set(
    causes
      .filter(({ isConsequence }) => !isConsequence)
      .filter(
        (one, at, all) =>
          mainSteps.every(({ nextStep }) => nextStep !== one.nextStep) &&
          all.findIndex(({ nextStep }) => nextStep === one.nextStep) === at,
      ),
  );
  return (
    <div className="name grid gap-1.5 [overflow-wrap:anywhere]">
      <p data-testid="cause-sentence">
        {report && main ? `${capitalized(main.text)}.` : sentence}
        {alike.length > 0 &&
          main?.nodeIds.length === 1 &&
          ` Also on ${pluralizeWithCommas(alike.length, 'more node')}.`}
        {more > 0 && ` See “Evidence” for ${pluralizeWithCommas(more, 'further cause')}.`}
      </p>
      {mainSteps.map((one) => (
        <NextStep key={one.nextStep} finding={one} clusterId={clusterId} />
      ))}
      {stillDown.map(({ text }) => (
        <p key={text}>
          <b className="font-medium text-warn">Still down:</b> {text}.
        </p>
      ))}
      {reasons.length === 0 && <NotKnown texts={notKnown} />}
      {causes.length + ruledOut.length > 0 && (
        <Collapsible
          title={`Evidence${reasons.length > 0 && notKnown.length > 0 ? ` (${notKnown.length} not known)` : ''}`}
        >
          {causes.map((cause) => (
            <div key={cause.text} className="mb-2">
              <p className="text-dim">
                <b className="font-medium text-text">{cause.title}:</b> {cause.text}
                {cause.explains === false &&
                  (main || !todo.includes(cause)) &&
                  (cause.isConsequence
                    ? ' (caused by the injected fault)'
                    : ' (occurred in this period, but was not the cause)')}
              </p>
              <EvidenceLinks evidence={cause.evidence} />
              {advised.has(cause) && <NextStep finding={cause} clusterId={clusterId} />}
            </div>
          ))}
          {reasons.length > 0 && <NotKnown texts={notKnown} />}
          {ruledOut.length > 0 && <h3 className="mt-2 font-semibold">Ruled out</h3>}
          <dl className="grid grid-cols-[max-content_1fr] gap-x-3 gap-y-0.5 text-xs">
            {ruledOut.map(({ cause, title, text }) => (
              <div key={cause} className="contents">
                <dt>{title}</dt>
                <dd className="text-dim">{text}</dd>
              </div>
            ))}
          </dl>
        </Collapsible>
      )}
    </div>
  );
}

function NotKnown({ texts }: { texts: readonly string[] }) {
  return texts.map((text) => (
    <p key={text} className="text-xs text-dim">
      <b className="font-medium text-text">Not known:</b> {text}
    </p>
  ));
}

function EvidenceLinks({ evidence }: { evidence: readonly CauseEvidence[] }) {
  const { choice } = useIncidentSelection();
  return (
    <ul aria-label="Evidence" className="grid gap-1 empty:hidden">
      {evidence.map((one) => {
        const Icon = icons[one.link.kind];
        return (
          <li key={JSON.stringify(one)}>
            <a
              className="inline-flex gap-1.5 text-accent hover:underline"
              href={addressOf(one, choice)}
              onClick={showCharts}
            >
              <Icon aria-hidden className="mt-0.5 size-3.5 shrink-0" />
              {one.text}
            </a>
          </li>
        );
      })}
    </ul>
  );
}

function showCharts(): void {
  document.getElementById('period-charts')?.scrollIntoView();
}

/** Selects the time of the evidence. The period grows only if that time lies outside it. */
function addressOf({ link, fromUnixMs, toUnixMs }: CauseEvidence, choice: PeriodChoice): string {
  const at = link.kind === 'chart' ? (fromUnixMs + toUnixMs) / 2 : fromUnixMs;
  const wide =
    choice.kind === 'fixed' && (at < choice.fromUnixMs || at > choice.toUnixMs)
      ? fixedPeriodChoice({
          fromUnixMs: Math.min(choice.fromUnixMs, at - 5000),
          toUnixMs: Math.max(choice.toUnixMs, at + 5000),
        })
      : choice;
  const time = periodQueryParams(wide, at);
  if (link.kind === 'chart') return urlWithQuery({ ...time, series: link.keys.join(',') });
  return urlWithQuery(
    link.kind === 'journal' ? { ...time, list: 'journal', node: link.nodeId } : { ...time, list: 'actions' },
  );
}

/**
 * What to do about a cause: its next step, and a button or a link for each remedy. `clusterId` null: the cause is from
 * a bundle, whose cluster cannot be reached from here.
 */
function NextStep({ finding, clusterId }: { finding: CauseFinding; clusterId: string | null }) {
  const { nextStep, remedies = [], nodeIds } = finding;
  const cluster = useCluster(clusterId ?? '');
  if (nextStep === undefined) return null;
  // Remedies that show logs link to this page, which has the logs of the period.
  const journals = remedies
    .filter(({ kind }) => kind === 'showLog')
    .map(({ node = 'the node' }) => ({
      label: `Logs of ${node}`,
      run: () =>
        goToQuery({
          list: 'journal',
          node: cluster?.nodes.find(({ name }) => name === node)?.nodeId ?? nodeIds[0] ?? null,
        }),
    }));
  const others = remedies.filter(({ kind }) => kind !== 'showLog');
  return (
    <div className="flex flex-wrap items-center gap-x-2 gap-y-1" data-testid="cause-next-step">
      <p className="w-full">
        <b className="font-medium">What to do:</b> <TextWithInlineCode text={nextStep} />
      </p>
      {cluster !== null && <RemedyButtons actions={[...remedyActionsOf(others, cluster), ...journals]} />}
      <RunbookLinks remedies={remedies} />
    </div>
  );
}
