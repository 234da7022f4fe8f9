/** Replaces all tabs of a cluster that needs an upgrade. */
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { RemedyButtons } from '../../dialogs/outage/remedy-buttons.tsx';
import { upgradeActionsOf } from '../../dialogs/remedy-actions.ts';
import { useClusterHealth } from '../../live/shown-health.ts';
import { HealthIcon } from '../../ui/condition.tsx';

export function ClusterUpgradeScreen({ cluster }: { cluster: ClusterView }) {
  const health = useClusterHealth(cluster);
  return (
    <>
      <header data-testid="status" className="name flex items-center gap-2.5 border-b px-5 py-2">
        <h1 className="max-w-1/4 shrink-0 truncate text-xl font-semibold">{cluster.name}</h1>
        <HealthIcon level={health.level} className="ml-1.5 size-5" />
        <b className="text-lg/5 font-semibold" data-testid="health-headline">
          {health.headline}
        </b>
      </header>
      <section aria-label="Upgrade" className="surface mx-5 my-3 grid max-w-3xl gap-3 p-4">
        <p>{health.detail}</p>
        <p>{cluster.wayOut?.nextStep}</p>
        <div className="flex gap-2 empty:hidden">
          <RemedyButtons actions={upgradeActionsOf(cluster)} isPlain={cluster.needsUpgrade?.isBlocked === true} />
        </div>
      </section>
    </>
  );
}
