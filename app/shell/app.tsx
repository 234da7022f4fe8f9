import { CSPProvider } from '@base-ui/react/csp-provider';
import { lazy, memo, Suspense, useEffect, useState } from 'react';
import { GlobalDialogs } from '../dialogs/global-dialogs.tsx';
import { closeStaleDialog } from '../dialogs/requests.ts';
import { fleetStore } from '../live/fleet.ts';
import { type Route } from '../route/route.ts';
import { replaceRoute, useRoute } from '../route/router.ts';
import { AboutScreen } from '../screens/about/about-screen.tsx';
import { AuditScreen } from '../screens/audit/audit-screen.tsx';
import { ClusterScreen } from '../screens/cluster/cluster-screen.tsx';
import { FleetScreen } from '../screens/fleet/fleet-screen.tsx';
import { HostScreen } from '../screens/host/host-screen.tsx';
import { SettingsScreen } from '../screens/settings/settings-screen.tsx';
import { isAllowed } from '../state/person.ts';
import { timeZonePreference } from '../state/preferences.ts';
import { useStore } from '../state/store.ts';
import { TerminalDock } from '../terminal/terminal-dock.tsx';
import { PageRoleNote } from '../ui/role-note.tsx';
import { OpenedRunbookDialog } from '../ui/runbook-link.tsx';
import { useTransitionValue } from '../ui/use-transition-value.ts';
import { ConnectionNotice } from './connection-notice.tsx';
import { ErrorBoundary } from './error-boundary.tsx';
import { ShortcutHelp } from './key-help.tsx';
import { registerShortcuts } from './keys.ts';
import { OperationTray } from './operation-tray.tsx';
import { usePageTitle } from './page-title.ts';
import { CommandPalette } from './palette/palette.tsx';
import { PromptDialogs } from './prompt-dialog.tsx';
import { Sidebar } from './sidebar.tsx';

const IncidentsScreen = lazy(() => import('../screens/incidents/incidents-screen.tsx'));
const PeopleScreen = lazy(() => import('../screens/people/people-screen.tsx'));
const BundleScreen = lazy(() => import('../screens/incidents/bundle-screen.tsx'));

export function App() {
  const route = useRoute();
  // The old screen stays visible while the new one is rendered.
  const shown = useTransitionValue(route);
  // Times are shown everywhere, so a change of the time zone renders everything again.
  useStore(timeZonePreference.store);
  // React state, because a store renders a frame later: the palette must open or close before the next key arrives.
  const [isPaletteOpen, setPaletteOpen] = useState(false);
  useEffect(() => registerShortcuts(setPaletteOpen), []);
  useEffect(closeStaleDialog, [route]);
  usePageTitle(route);
  useIdInAddress(route);
  return (
    <CSPProvider disableStyleElements>
      <div className="grid h-full grid-cols-[208px_minmax(0,1fr)] grid-rows-[minmax(0,1fr)_auto]">
        <a
          href="#main"
          onClick={(event) => {
            event.preventDefault();
            document.getElementById('main')?.focus();
          }}
          className="sr-only focus:not-sr-only focus:absolute focus:z-50 focus:bg-panel focus:p-2"
        >
          Skip to content
        </a>
        <Sidebar route={route} onSearch={() => setPaletteOpen(true)} />
        <div className="flex min-h-0 min-w-0 flex-col">
          <ConnectionNotice />
          <main
            id="main"
            tabIndex={-1}
            className="relative min-h-0 flex-1 overflow-y-auto outline-none [container-type:size]"
          >
            <ErrorBoundary key={subjectOf(shown)} place={shown}>
              <Suspense>
                <Screen route={shown} />
              </Suspense>
            </ErrorBoundary>
          </main>
          <TerminalDock />
        </div>
        <OperationTray />
      </div>
      <GlobalDialogs />
      <ShortcutHelp />
      <OpenedRunbookDialog />
      {isPaletteOpen && <CommandPalette onClose={() => setPaletteOpen(false)} />}
      <PromptDialogs />
    </CSPProvider>
  );
}

/** The whole window when it shows a bundle and has no engine. */
export function BundleViewerApp() {
  useStore(timeZonePreference.store);
  return (
    <CSPProvider disableStyleElements>
      <main className="relative h-full overflow-y-auto">
        <ErrorBoundary>
          <Suspense fallback={null}>
            <BundleScreen />
          </Suspense>
        </ErrorBoundary>
      </main>
    </CSPProvider>
  );
}

/** Replaces a cluster or host name in the URL with its id. Links made from the engine's remedies contain names. */
function useIdInAddress(route: Route): void {
  const isNamed = ({ name }: { name: string }) => name === subjectOf(route);
  const clusterId = useStore(fleetStore, (value) => value?.clusters.find(isNamed)?.clusterId);
  const hostId = useStore(fleetStore, (value) => value?.hosts.find(isNamed)?.hostId);
  useEffect(() => {
    if (route.screen === 'cluster' && clusterId) replaceRoute({ ...route, clusterId });
    if (route.screen === 'host' && hostId) replaceRoute({ ...route, hostId });
  }, [route, clusterId, hostId]);
}

/** When this changes, the screen starts with fresh state. A cluster's dialogs keep theirs across its tabs. */
function subjectOf(route: Route): string {
  if (route.screen === 'cluster') return route.clusterId;
  return route.screen === 'host' ? route.hostId : route.screen;
}

const Screen = memo(function Screen({ route }: { route: Route }) {
  const isFleetKnown = useStore(fleetStore, (value) => value !== null);
  if (route.screen === 'settings') return <SettingsScreen />;
  if (route.screen === 'about') return <AboutScreen />;
  if (route.screen === 'bundle') return <BundleScreen />;
  if (!isFleetKnown) return <p className="p-10 text-center text-dim">Loading hosts and clusters…</p>;
  switch (route.screen) {
    case 'fleet':
      return <FleetScreen />;
    case 'cluster':
      return <ClusterScreen route={route} />;
    case 'host':
      return <HostScreen hostId={route.hostId} tab={route.tab} />;
    case 'incidents':
      return <IncidentsScreen clusterId={route.clusterId} />;
    case 'audit':
      return <AuditScreen />;
    case 'people':
      return isAllowed('people.list') ? <PeopleScreen /> : <PageRoleNote needs="people.list" />;
  }
});
