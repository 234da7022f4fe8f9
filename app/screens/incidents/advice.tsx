/** What to do about the causes of a period. */
import type { CauseFinding } from '../../../electron/contract/incidents/causes.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { type AdvisedMember, mergeAdvice } from '../../../electron/shared/incident-advice.ts';
import { RemedyButtons } from '../../dialogs/outage/remedy-buttons.tsx';
import { remedyActionsOf } from '../../dialogs/remedy-actions.ts';
import { goToQuery } from '../../route/router.ts';
import { TextWithInlineCode } from '../../ui/prose.tsx';
import { RunbookLinks } from '../../ui/runbook-link.tsx';

/** `cluster` null: the findings are from a bundle, whose cluster cannot be reached from here. */
export function Advice(props: {
  findings: readonly CauseFinding[];
  members: readonly AdvisedMember[];
  cluster: ClusterView | null;
}) {
  const { findings, members, cluster } = props;
  const remedies = findings.flatMap((one) => one.remedies ?? []);
  // Remedies that show logs link to this page, which has the logs of the period.
  const logged = members.filter(({ name }) => remedies.some(({ kind, node }) => kind === 'showLog' && node === name));
  const journals = logged.map(({ name, nodeId }) => ({
    label: `Logs of ${name}`,
    needs: 'incidents.journal' as const,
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
