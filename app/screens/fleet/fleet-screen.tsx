/** The start screen: all clusters and hosts, or ways to get started. */
import { EllipsisVertical } from 'lucide-react';
import { useState } from 'react';
import { AdoptClusterDialog } from '../../dialogs/adopt/adopt-dialog.tsx';
import { ChangeDialog } from '../../dialogs/change-dialog.tsx';
import { ClusterFileDialog } from '../../dialogs/cluster-file/cluster-file-dialog.tsx';
import { HostRebootDialog } from '../../dialogs/hosts/reboot-dialog.tsx';
import { OperationProgress } from '../../dialogs/operation-progress.tsx';
import { openDialog, useCurrentDialog } from '../../dialogs/requests.ts';
import { fleetStore, useHosts } from '../../live/fleet.ts';
import { isOperationRunning } from '../../live/operations.ts';
import { navDestinations, type FleetDialogKind } from '../../route/destinations.ts';
import { dialogNeeds } from '../../route/needs.ts';
import { engineCalls } from '../../state/calls.ts';
import { isAllowed } from '../../state/person.ts';
import { useStore } from '../../state/store.ts';
import { Button } from '../../ui/button.tsx';
import { Card } from '../../ui/card.tsx';
import { Menu, MenuItem } from '../../ui/menu.tsx';
import { RoleNote } from '../../ui/role-note.tsx';
import { AddHostDialog } from './add-host-dialog.tsx';
import { CaListDialog } from './cas-dialog.tsx';
import { CheckHostsDialog } from './check-hosts-dialog.tsx';
import { ClusterCard } from './cluster-card.tsx';
import { CreateClusterDialog } from './create/create-cluster-dialog.tsx';
import { RestoreNewClusterDialog } from './create/restore-dialog.tsx';
import { CreateStandbyDialog } from './create/standby-dialog.tsx';
import { EmptyFleet } from './empty-fleet.tsx';
import { HostChoice } from './host-choice.tsx';
import { HostTable } from './hosts/host-table.tsx';
import { ImportCaKeyDialog } from './import-keys-dialog.tsx';
import { ImportHostsDialog } from './import/import-hosts-dialog.tsx';
import { FirstClusterSteps } from './no-cluster.tsx';

const provisioning = new Set(['labUp', 'labDown', 'clusterCreate', 'clusterDestroy', 'hostReboot']);

/** These jobs have buttons, and the other jobs are in the menu. */
const FREQUENT = new Set<FleetDialogKind>(['addHost', 'checkHosts', 'createCluster']);

const open = (kind: FleetDialogKind, hostIds?: string[]) => openDialog({ kind, hostIds });
const onCheck = (hostIds: string[]) => open('checkHosts', hostIds);

export function FleetScreen() {
  const snapshot = useStore(fleetStore);
  const [request, onClose] = useCurrentDialog();
  const dialog = request?.kind;
  const handed = request !== null && 'hostIds' in request ? (request.hostIds ?? null) : null;
  if (snapshot === null) return null;
  const running = snapshot.operations.filter((each) => isOperationRunning(each) && provisioning.has(each.kind));
  const empty = snapshot.hosts.length === 0 && snapshot.clusters.length === 0;
  const lacksCluster = snapshot.clusters.length === 0 && running.length === 0;
  const showsFirstSteps = lacksCluster && isAllowed(dialogNeeds.createCluster);
  return (
    <div className="grid content-start gap-4 px-5 pt-4 pb-8">
      <header className="flex items-center gap-2">
        <h1 className="mr-auto text-xl font-semibold">Fleet</h1>
        {/* Until there is a cluster, the first steps below have these buttons. */}
        {!lacksCluster && (
          <>
            <Button needs={dialogNeeds.checkHosts} onClick={() => open('checkHosts')}>
              Check hosts
            </Button>
            <Button needs={dialogNeeds.addHost} onClick={() => open('addHost')}>
              Add host
            </Button>
            <Button needs={dialogNeeds.createCluster} variant="primary" onClick={() => open('createCluster')}>
              Create cluster
            </Button>
          </>
        )}
        <FleetMenu />
      </header>
      {running.map((operation) => (
        <Card key={operation.operationId} title={operation.title} testId="running-operation">
          <OperationProgress operation={operation} />
        </Card>
      ))}
      {lacksCluster && <RoleNote what="There is no cluster yet. Creating one" needs={dialogNeeds.createCluster} />}
      {showsFirstSteps && empty && (
        <EmptyFleet onAddHost={() => open('addHost')} onImport={() => open('importHosts')} />
      )}
      {showsFirstSteps && !empty && <FirstClusterSteps hosts={snapshot.hosts} onOpen={open} />}
      {snapshot.clusters.length > 0 && (
        <section aria-label="Clusters" className="grid grid-cols-[repeat(auto-fit,minmax(360px,1fr))] gap-3.5">
          {snapshot.clusters.map((cluster) => (
            <ClusterCard key={cluster.clusterId} cluster={cluster} />
          ))}
        </section>
      )}
      {snapshot.hosts.length > 0 && <HostTable hosts={snapshot.hosts} clusters={snapshot.clusters} />}
      {dialog === 'addHost' && (
        <AddHostDialog onClose={onClose} onImport={() => open('importHosts')} onCheck={onCheck} />
      )}
      {dialog === 'importHosts' && (
        <ImportHostsDialog onClose={onClose} onAdd={() => open('addHost')} onCheck={onCheck} />
      )}
      {dialog === 'checkHosts' && (
        <CheckHostsDialog hostIds={handed} onClose={onClose} onCreate={(hostIds) => open('createCluster', hostIds)} />
      )}
      {dialog === 'createCluster' && <CreateClusterDialog chosen={handed ?? []} onClose={onClose} />}
      {dialog === 'applyFile' && <ClusterFileDialog cluster={null} onClose={onClose} />}
      {dialog === 'restore' && <RestoreNewClusterDialog onClose={onClose} />}
      {request?.kind === 'standby' && <CreateStandbyDialog proposed={request.pair} onClose={onClose} />}
      {dialog === 'adopt' && <AdoptClusterDialog about={null} onClose={onClose} />}
      {dialog === 'rebootHosts' && <RebootHostsDialog onClose={onClose} />}
      {dialog === 'cas' && <CaListDialog onClose={onClose} />}
      {dialog === 'importKeys' && <ImportCaKeyDialog onClose={onClose} />}
      {dialog === 'stopLab' && <StopLabDialog onClose={onClose} />}
    </div>
  );
}

function FleetMenu() {
  const hosts = useHosts();
  const hasLab = hosts.some((host) => host.origin === 'lab');
  const jobs = navDestinations
    .filter((one) => one.tab === undefined)
    .filter(({ dialog }) => !FREQUENT.has(dialog) && (hasLab || dialog !== 'stopLab'))
    .filter(({ dialog }) => isAllowed(dialogNeeds[dialog]));
  if (jobs.length === 0) return null;
  return (
    <Menu
      trigger={
        <Button size="icon" className="size-8" aria-label="More actions for the fleet" data-testid="fleet-menu">
          <EllipsisVertical aria-hidden className="size-4" />
        </Button>
      }
    >
      {jobs.map(({ label, dialog, needsHosts = false }) => (
        <MenuItem
          key={dialog}
          needsEngine
          danger={dialog === 'stopLab'}
          disabled={needsHosts && hosts.length === 0}
          testId={`fleet-${dialog}`}
          onClick={() => open(dialog)}
        >
          {label}…
        </MenuItem>
      ))}
    </Menu>
  );
}

function RebootHostsDialog({ onClose }: { onClose: () => void }) {
  const hosts = useHosts();
  const [chosen, setChosen] = useState<readonly string[]>([]);
  return (
    <HostRebootDialog hosts={hosts.filter(({ hostId }) => chosen.includes(hostId))} onClose={onClose}>
      <HostChoice hosts={hosts} chosen={chosen} onChange={setChosen} purpose="check" />
    </HostRebootDialog>
  );
}

/** Deletes the trial hosts on this computer. Asks for confirmation, because their data is deleted too. */
function StopLabDialog({ onClose }: { onClose: () => void }) {
  return (
    <ChangeDialog
      onClose={onClose}
      size="sm"
      title="Remove the trial cluster"
      description="The trial hosts on this computer, their nodes and all their data are deleted. Your own hosts are not changed."
      verb="Delete the trial"
      variant="dangerSolid"
      terms={{ confirm: { name: 'trial' } }}
      order={{ confirm: 'lab' } as const}
      run={(order) => engineCalls.lab.down.call(order)}
      result={{ onDone: onClose }}
    />
  );
}
