/** What to do about a cause: its next step, and a button or a link for each remedy. */
import type { Finding } from '../../../electron/contract/causes.ts';
import { WayButtons } from '../../actions/outage/way-buttons.tsx';
import { waysOf } from '../../actions/remedy-ways.ts';
import { useCluster } from '../../live/fleet.ts';
import { goToQuery } from '../../route/router.ts';
import { RunbookLinks } from '../../ui/runbook-link.tsx';
import { Prose } from '../../ui/prose.tsx';

/** `clusterId` null: the cause is from a bundle, whose cluster cannot be reached from here. */
export function NextStep({ finding, clusterId }: { finding: Finding; clusterId: string | null }) {
  const { nextStep, remedies = [], nodeIds } = finding;
  const cluster = useCluster(clusterId ?? '');
  if (nextStep === undefined) return null;
  // This page has the journal of the period.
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
      <p className="mr-1">
        <b className="font-medium">What to do:</b> <Prose text={nextStep} />
      </p>
      {cluster !== null && <WayButtons ways={[...waysOf(others, cluster), ...journals]} />}
      <RunbookLinks remedies={remedies} />
    </div>
  );
}
