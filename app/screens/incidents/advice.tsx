/** What to do about the causes of a period. */
import { formatList } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { CauseFinding, IncidentExplanation } from '../../../electron/contract/causes.ts';
import type { MembershipPeriod } from '../../../electron/contract/history.ts';
import type { ClusterView } from '../../../electron/contract/model.ts';
import { incidentFindingsByRole } from '../../../electron/shared/post-mortem.ts';
import { RemedyButtons } from '../../dialogs/outage/remedy-buttons.tsx';
import { remedyActionsOf } from '../../dialogs/remedy-actions.ts';
import { goToQuery } from '../../route/router.ts';
import { TextWithInlineCode } from '../../ui/prose.tsx';
import { RunbookLinks } from '../../ui/runbook-link.tsx';

type Member = Pick<MembershipPeriod, 'nodeId' | 'name' | 'hostName'>;

/** Without a main cause, all next steps: a leak that has done no harm yet is not a cause, but it has a next step. */
export function mainAdviceIn(explanation: IncidentExplanation): CauseFinding[] {
  const { reasons, todo } = incidentFindingsByRole(explanation);
  return todo.filter(({ cause }) => cause === (reasons[0]?.cause ?? cause));
}

/** Next steps that differ only in their node or host become one, which names them all. Commands are never merged. */
export function mergeAdvice(
  findings: readonly Pick<CauseFinding, 'nextStep' | 'nodeIds'>[],
  members: readonly Member[],
) {
  const steps = findings.map(({ nextStep = '', nodeIds }) => {
    const { name, hostName } = members.find(({ nodeId }) => nodeId === nodeIds.join()) ?? {};
    const words = nextStep.split(/(`[^`]*`|[\w-]+)/);
    return { words, pattern: JSON.stringify(words.map((word) => (word === name ? 1 : word === hostName ? 2 : word))) };
  });
  return Array.from(Map.groupBy(steps, ({ pattern }) => pattern).values(), (same) =>
    (same[0]?.words ?? []).map((_, at) => formatList([...new Set(same.map(({ words }) => words[at] ?? ''))])).join(''),
  );
}

/** `cluster` null: the findings are from a bundle, whose cluster cannot be reached from here. */
export function Advice(props: {
  findings: readonly CauseFinding[];
  members: readonly Member[];
  cluster: ClusterView | null;
}) {
  const { findings, members, cluster } = props;
  const remedies = findings.flatMap((one) => one.remedies ?? []);
  // Remedies that show logs link to this page, which has the logs of the period.
  const logged = members.filter(({ name }) => remedies.some(({ kind, node }) => kind === 'showLog' && node === name));
  const journals = logged.map(({ name, nodeId }) => ({
    label: `Logs of ${name}`,
    run: () => goToQuery({ list: 'journal', node: nodeId }),
  }));
  const others = remedies.filter(({ kind }) => kind !== 'showLog');
  return (
    <>
      {mergeAdvice(findings, members).map((text) => (
        <TextWithInlineCode key={text} text={text} />
      ))}
      <div className="flex flex-wrap items-center gap-x-2 gap-y-1.5 empty:hidden">
        {cluster !== null && <RemedyButtons actions={[...remedyActionsOf(others, cluster), ...journals]} />}
        <RunbookLinks remedies={remedies} />
      </div>
    </>
  );
}
