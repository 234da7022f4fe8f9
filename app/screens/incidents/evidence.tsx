/** The evidence for a period's causes, and what is missing from it. Each takes one line until it is expanded. */
import { ChartLine, Hand, ScrollText } from 'lucide-react';
import type { CauseEvidence, IncidentExplanation } from '../../../electron/contract/incidents/causes.ts';
import type { MembershipPeriod } from '../../../electron/contract/monitoring/history.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { incidentFindingsByRole, mainAdviceIn } from '../../../electron/shared/post-mortem.ts';
import { periodQueryParams, fixedPeriodChoice, type PeriodChoice } from '../../live/period-choice.ts';
import { urlWithQuery } from '../../route/router.ts';
import { Collapsible } from '../../ui/collapsible.tsx';
import { TermList } from '../../ui/term-list.tsx';
import { useIncidentSelection } from './address.ts';
import { Advice } from './advice.tsx';

const icons = { chart: ChartLine, journal: ScrollText, audit: Hand };

export function IncidentEvidence(props: {
  explanation: IncidentExplanation;
  members: readonly MembershipPeriod[];
  cluster: ClusterView | null;
}) {
  const { explanation, members, cluster } = props;
  const { sentence, causes, ruledOut, notKnown } = explanation;
  const { reasons, todo } = incidentFindingsByRole(explanation);
  // Each next step appears once: those of the main cause at the top, the others with their evidence.
  const told = new Set(mainAdviceIn(explanation).map(({ nextStep }) => nextStep));
  const untold = causes.filter(({ isConsequence, nextStep }) => !isConsequence && nextStep && !told.has(nextStep));
  const advised = new Map(
    Array.from(Map.groupBy(untold, ({ cause }) => cause).values(), (same) => [same.at(-1), same]),
  );
  return (
    <div className="name -my-1 flex flex-wrap gap-x-4 [overflow-wrap:anywhere] *:has-[[aria-expanded=true]]:w-full">
      <Collapsible title="Evidence">
        <p className="mb-2">{sentence}</p>
        {causes.map((cause) => (
          <div key={cause.text} className="mb-2 grid gap-1">
            <p className="text-dim">
              <b className="font-medium text-text">{cause.title}:</b> {cause.text}
              {!cause.explains &&
                (reasons.length > 0 || !todo.includes(cause)) &&
                (cause.isConsequence ? ' (caused by the injected fault)' : ' (also occurred in this period)')}
            </p>
            <EvidenceLinks evidence={cause.evidence} />
            <Advice findings={advised.get(cause) ?? []} members={members} cluster={cluster} />
          </div>
        ))}
        {ruledOut.length > 0 && <h3 className="mt-2 font-semibold">Ruled out</h3>}
        <TermList rows={ruledOut.map(({ title, text }) => [title, text])} className="gap-y-0.5 text-xs" />
      </Collapsible>
      {notKnown.length > 0 && (
        <Collapsible title={`Missing evidence (${notKnown.length})`}>
          <ul className="list-disc pb-1 pl-4 text-dim">
            {notKnown.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        </Collapsible>
      )}
    </div>
  );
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
  (document.getElementById('evidence-charts') ?? document.getElementById('period-charts'))?.scrollIntoView({
    block: 'center',
  });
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
