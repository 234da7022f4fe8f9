/** The three questions about an incident: what happened, who was affected, and what to do now. */
import type { ReactNode } from 'react';
import { formatList, pluralizeWithCommas } from '../../../cluster-node/shared/contract/common/wording.ts';
import { withLastErrors } from '../../../cluster-node/shared/contract/common/last-error.ts';
import type { IncidentExplanation } from '../../../electron/contract/incidents/causes.ts';
import type { MembershipPeriod } from '../../../electron/contract/monitoring/history.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import {
  capitalized,
  clientExperienceLines,
  incidentFindingsByRole,
  incidentReportIn,
  mainAdviceIn,
} from '../../../electron/shared/post-mortem.ts';
import { RemedyButtons } from '../../dialogs/outage/remedy-buttons.tsx';
import { useRecommendedAction } from '../../dialogs/outage/use-recommended-action.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { Card } from '../../ui/card.tsx';
import { cn } from '../../ui/class-names.ts';
import { Collapsible } from '../../ui/collapsible.tsx';
import { TextWithInlineCode } from '../../ui/prose.tsx';
import { RunbookLink } from '../../ui/runbook-link.tsx';
import { LastErrors } from '../../ui/last-errors.tsx';
import { Advice } from './advice.tsx';

const MAX_CLIENTS = 3;
/** A label with a long host name must fit a narrow card. Buttons without a border are links. */
const WRAPPING_BUTTONS =
  '[&_button.border]:h-auto [&_button.border]:min-h-7 [&_button.border]:max-w-full [&_button.border]:whitespace-normal';
const reading = <BusyIndicator>Reading the nodes' flight records…</BusyIndicator>;

/** For the incident that the cluster's header describes: its cause, what is wrong now, and the header's step if it has one. */
export function OpenIncidentAnswers(props: {
  explanation: IncidentExplanation | null;
  members: readonly MembershipPeriod[];
  cluster: ClusterView;
  heldCause: string | undefined;
}) {
  const { explanation, members, cluster, heldCause } = props;
  const { cause, nextStep, actions, runbook } = useRecommendedAction(cluster);
  const hasStep = nextStep !== null || actions.length > 0;
  const advice = explanation && !hasStep ? mainAdviceIn(explanation) : [];
  return (
    <Answers
      happened={
        <>
          {heldCause && (
            <p>
              <b className="font-medium">Cause:</b> {heldCause}.
            </p>
          )}
          <TextWithInlineCode text={cause ?? cluster.health.detail} />
          <LastErrors {...withLastErrors(explanation?.lastErrors, cluster.health.lastErrors)} />
        </>
      }
      affected={explanation ? <Affected explanation={explanation} /> : reading}
    >
      {nextStep !== null && <TextWithInlineCode text={nextStep} />}
      {!hasStep && advice.length === 0 && <p>Synod has no advice yet. Read the evidence and the logs.</p>}
      <Advice findings={advice} members={members} cluster={cluster} />
      <div className="flex flex-wrap items-center gap-x-2 gap-y-1.5">
        <RemedyButtons actions={actions} />
        {runbook !== undefined && <RunbookLink runbook={runbook} isShort />}
      </div>
    </Answers>
  );
}

/** `cluster` null: the explanation is from a bundle. */
export function ExplainedAnswers(props: {
  explanation: IncidentExplanation;
  members: readonly MembershipPeriod[];
  cluster: ClusterView | null;
}) {
  const { explanation, members, cluster } = props;
  const { reasons, stillDown } = incidentFindingsByRole(explanation);
  const [main, ...alike] = reasons.filter(({ cause }) => cause === reasons[0]?.cause);
  const more = reasons.filter(({ cause }) => cause !== main?.cause).length;
  const alsoOn = members.filter(
    ({ nodeId }) =>
      main?.nodeIds.length === 1 && main.nodeIds[0] !== nodeId && alike.some(({ nodeIds }) => nodeIds.includes(nodeId)),
  );
  const advice = mainAdviceIn(explanation);
  const happened = (
    <>
      <p>
        {main ? `${capitalized(main.text)}.` : explanation.sentence}
        {alsoOn.length > 0 &&
          ` The same happened to ${formatList(alsoOn.map(({ name, hostName }) => `${name} on ${hostName}`))}.`}
        {more > 0 && ` See “Evidence” for ${pluralizeWithCommas(more, 'further cause')}.`}
      </p>
      <LastErrors lastErrors={explanation.lastErrors} />
    </>
  );
  return (
    <Answers happened={happened} affected={<Affected explanation={explanation} />}>
      {stillDown.map(({ text }) => (
        <p key={text}>
          <b className="font-medium text-warn">Still down:</b> {text}.
        </p>
      ))}
      {advice.length === 0 && (
        <p>
          {explanation.verdict === 'unknown' ? 'The cause is not known. Read the evidence and the logs.' : 'Nothing.'}
        </p>
      )}
      <Advice findings={advice} members={members} cluster={cluster} />
    </Answers>
  );
}

/** `children`: what to do. */
function Answers(props: { happened: ReactNode; affected: ReactNode; children: ReactNode }) {
  const answer = (title: string, testId: string, content: ReactNode, className?: string) => (
    <Card title={title}>
      <div className={cn('name grid grid-cols-1 gap-1.5 [overflow-wrap:anywhere]', className)} data-testid={testId}>
        {content}
      </div>
    </Card>
  );
  return (
    <div className="grid grid-cols-[5fr_4fr_6fr] gap-2.5">
      {answer('What happened', 'cause-sentence', props.happened)}
      {answer('Who was affected', 'client-experience', props.affected)}
      {answer('What to do now', 'cause-next-step', props.children, WRAPPING_BUTTONS)}
    </div>
  );
}

function Affected({ explanation }: { explanation: IncidentExplanation }) {
  const report = incidentReportIn(explanation);
  const clients = clientExperienceLines(report).map((text) => (
    <p key={text} className="text-dim">
      {text}
    </p>
  ));
  return (
    <>
      <p>{report.effect}.</p>
      {report.clientsNote !== undefined && <p className="text-dim">{report.clientsNote}</p>}
      {clients.slice(0, MAX_CLIENTS)}
      {clients.length > MAX_CLIENTS && (
        <Collapsible title={pluralizeWithCommas(clients.length - MAX_CLIENTS, 'more client')}>
          {clients.slice(MAX_CLIENTS)}
        </Collapsible>
      )}
    </>
  );
}
