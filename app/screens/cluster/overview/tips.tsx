import type { ReactNode } from 'react';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { RemedyButtons } from '../../../dialogs/outage/remedy-buttons.tsx';
import { type RemedyAction, remedyActionsOf } from '../../../dialogs/remedy-actions.ts';
import { openClusterDialog } from '../../../dialogs/requests.ts';
import { dialogNeeds } from '../../../route/needs.ts';
import { clusterUrl } from '../../../route/route.ts';
import { Collapsible } from '../../../ui/collapsible.tsx';
import { HostHealthIcon } from '../../../ui/condition.tsx';
import { TextWithInlineCode } from '../../../ui/prose.tsx';

/** Warnings about risks that have no effect yet. */
export function ClusterTips({ cluster }: { cluster: ClusterView }) {
  const { clusterId, cautions = [], keys } = cluster;
  return (
    <>
      {cautions.map(({ kind, cause, nextStep, remedies }) => (
        <Warning key={cause} actions={remedyActionsOf(remedies, cluster)}>
          {kind === 'backupFolder' && remedies === undefined ? (
            <a className="underline" href={clusterUrl(clusterId, 'backups')}>
              Backups are not off-host.
            </a>
          ) : (
            <TextWithInlineCode text={`${cause} ${nextStep}`} />
          )}
        </Warning>
      ))}
      {keys?.authorityKey === 'missing' && (
        <Warning
          actions={[{ label: 'New CA…', needs: dialogNeeds.rotate, run: () => openClusterDialog('rotate', clusterId) }]}
        >
          The CA key is not on this computer. To change the cluster, import the key on the Fleet page, or create a new
          CA.
        </Warning>
      )}
    </>
  );
}

/** Folded away, because every new cluster gets this advice. */
export function CaKeyBackupTip({ cluster }: { cluster: ClusterView }) {
  if (cluster.keys?.authorityKey !== 'onlyHere') return null;
  return (
    <Collapsible title="Export the CA key" testId="tips">
      <p className="mb-1.5">
        This computer has the only copy of the CA key. If the key is lost, all clients will need new certificates.
      </p>
      <RemedyButtons actions={remedyActionsOf([{ kind: 'exportKeys' }], cluster)} isPlain />
    </Collapsible>
  );
}

function Warning({ actions, children }: { actions: readonly RemedyAction[]; children: ReactNode }) {
  return (
    <div className="flex items-center gap-2 rounded-lg bg-warnwash px-3.5 py-1.5">
      <HostHealthIcon level="warn" />
      <p className="mr-auto min-w-0">{children}</p>
      <RemedyButtons actions={actions} isPlain />
    </div>
  );
}
