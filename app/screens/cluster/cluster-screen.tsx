/** The screen of one cluster: its status and its tabs. */
import { useEffect, useMemo } from 'react';
import { type ClusterView, mayBeActiveFault } from '../../../electron/contract/model/model.ts';
import { useCluster } from '../../live/fleet.ts';
import { useOperations } from '../../live/operations.ts';
import { allowedClusterTabs, tabNeeds } from '../../route/needs.ts';
import { type ClusterRoute, type ClusterTab, formatRoute, clusterTabNames } from '../../route/route.ts';
import { useLinkKeepingPeriod } from '../../route/router.ts';
import { isAllowed } from '../../state/person.ts';
import { NotFound } from '../../ui/not-found.tsx';
import { PageRoleNote } from '../../ui/role-note.tsx';
import { SubTabs } from '../../ui/segmented.tsx';
import { TabLink } from '../../ui/tab-link.tsx';
import { WriteObstacles, writeObstaclesOf } from '../../ui/write-obstacles.ts';
import { AccessTab } from './access/access-tab.tsx';
import { BackupsTab } from './backups/backups-tab.tsx';
import { ClientsTab } from './clients/clients-tab.tsx';
import { ClusterDialogs } from './cluster-dialogs.tsx';
import { DataTab } from './data/data-tab.tsx';
import { DrillsTab } from './drills/drills-tab.tsx';
import { FaultsTab } from './faults/faults-tab.tsx';
import { JournalTab } from './journal-tab.tsx';
import { LazyClusterCharts } from './lazy-charts.tsx';
import { PaxosLogTab } from './log/log-tab.tsx';
import { ClusterEvents } from './nodes/events.tsx';
import { NodesTab } from './nodes/nodes-tab.tsx';
import { ClusterOverviewTab } from './overview/overview-tab.tsx';
import { AlertsCard } from './settings/alerts-card.tsx';
import { SettingsTab } from './settings/settings-tab.tsx';
import { ClusterStatusHeader } from './status/status-band.tsx';
import { ClusterUpgradeScreen } from './upgrade-screen.tsx';

const sectionsOf = (tab: ClusterTab) =>
  allowedClusterTabs().filter((each) => clusterTabNames[each][0] === clusterTabNames[tab][0]);
/** A tab opens its first section. */
const firstSections = () => allowedClusterTabs().filter((tab) => sectionsOf(tab)[0] === tab);

export function ClusterScreen({ route }: { route: ClusterRoute }) {
  const { clusterId } = route;
  const cluster = useCluster(clusterId);
  const destroyed = useOperations().some(
    (each) => each.kind === 'clusterDestroy' && each.clusterId === clusterId && each.state !== 'failed',
  );
  const gone = cluster === null && destroyed;
  useEffect(() => {
    if (gone) location.replace(formatRoute({ screen: 'fleet' }));
  }, [gone]);
  if (gone) return null;
  if (cluster === null) return <NotFound kind="Cluster" id={clusterId} />;
  // The dialog of an upgrade stays open while the tabs replace the screen behind it.
  return (
    <>
      {cluster.needsUpgrade ? <ClusterUpgradeScreen cluster={cluster} /> : <Screen cluster={cluster} route={route} />}
      <ClusterDialogs cluster={cluster} />
    </>
  );
}

function Screen({ cluster, route }: { cluster: ClusterView; route: ClusterRoute }) {
  const { clusterId, tab } = route;
  const holding = cluster.faults.filter(mayBeActiveFault);
  const linkAtTime = useLinkKeepingPeriod();
  const linkTo = (to: ClusterTab) => linkAtTime({ screen: 'cluster', clusterId, tab: to });
  const sections = sectionsOf(tab);
  const { data, service, duties } = writeObstaclesOf(cluster);
  const obstacles = useMemo(() => ({ data, service, duties }), [data, service, duties]);
  return (
    <WriteObstacles value={obstacles}>
      <ClusterStatusHeader cluster={cluster}>
        <nav
          aria-label={`Screens of ${cluster.name}`}
          className="flex items-end gap-x-5 whitespace-nowrap max-[1099px]:gap-x-3"
        >
          {firstSections().map((each) => (
            <TabLink key={each} href={linkTo(each)} isCurrent={sections.includes(each)}>
              {clusterTabNames[each][0]}
              {each === 'faults' && holding.length > 0 && <span className="text-fault"> · {holding.length}</span>}
            </TabLink>
          ))}
        </nav>
      </ClusterStatusHeader>
      <div className="grid grid-cols-[minmax(0,1fr)] content-start gap-3 px-5 py-3">
        {sections.length > 1 && (
          <SubTabs
            label={`Sections of ${clusterTabNames[tab][0]}`}
            tabs={sections.map((each) => ({
              href: linkTo(each),
              label: clusterTabNames[each][1] ?? '',
              isCurrent: each === tab,
            }))}
          />
        )}
        {isAllowed(tabNeeds[tab]) ? (
          <TabContent cluster={cluster} route={route} />
        ) : (
          <PageRoleNote needs={tabNeeds[tab]} />
        )}
      </div>
    </WriteObstacles>
  );
}

function TabContent({ cluster, route }: { cluster: ClusterView; route: ClusterRoute }) {
  const { clusterId, tab, slot = null, nodeId = null } = route;
  return (
    <>
      {tab === 'overview' && <ClusterOverviewTab cluster={cluster} />}
      {tab === 'clients' && <ClientsTab key={clusterId} cluster={cluster} />}
      {tab === 'nodes' && <NodesTab cluster={cluster} />}
      {tab === 'charts' && <LazyClusterCharts cluster={cluster} />}
      {tab === 'charts' && <ClusterEvents clusterId={clusterId} />}
      {tab === 'log' && <PaxosLogTab key={clusterId} cluster={cluster} chosen={slot} />}
      {tab === 'data' && <DataTab key={clusterId} cluster={cluster} />}
      {tab === 'journal' && <JournalTab cluster={cluster} only={nodeId} />}
      {tab === 'faults' && <FaultsTab cluster={cluster} />}
      {tab === 'drills' && <DrillsTab cluster={cluster} />}
      {tab === 'backups' && <BackupsTab cluster={cluster} />}
      {tab === 'alerts' && <AlertsCard cluster={cluster} />}
      {tab === 'access' && <AccessTab key={clusterId} cluster={cluster} />}
      {tab === 'settings' && <SettingsTab cluster={cluster} />}
    </>
  );
}
