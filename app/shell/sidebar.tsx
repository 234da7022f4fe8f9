import { ArrowLeft, ArrowRight, Keyboard, Monitor, Moon, Search, Sun } from 'lucide-react';
import { type ReactNode, useState, useSyncExternalStore } from 'react';
import { concernsCluster } from '../../electron/contract/incidents/incidents.ts';
import { fleetStore } from '../live/fleet.ts';
import { incidentsStore } from '../live/incidents/incidents.ts';
import { useOperations } from '../live/operations.ts';
import { clusterUrl, formatRoute, type Route } from '../route/route.ts';
import { engineNow } from '../state/clock.ts';
import { useEngineConnected } from '../state/connection.ts';
import { isAllowed, teamMember } from '../state/person.ts';
import { themePreference } from '../state/preferences.ts';
import { useStore } from '../state/store.ts';
import { cn } from '../ui/class-names.ts';
import { HealthIcon } from '../ui/condition.tsx';
import { IconActionButton } from '../ui/icon-action.tsx';
import { formatTimeZone } from '../words/format.ts';
import { canNavigate, subscribeToNavigation } from './back-forward.ts';
import { shortcutHelpOpen } from './keys.ts';
import { countFailuresAfter } from './results.ts';
import { SignedIn } from './signed-in.tsx';

export function Sidebar({ route, onSearch }: { route: Route; onSearch: () => void }) {
  const snapshot = useStore(fleetStore);
  const zone = formatTimeZone(snapshot?.atUnixMs ?? engineNow());
  const reached = useEngineConnected();
  const unread = useStore(incidentsStore).filter(({ isRead }) => !isRead);
  const shown = snapshot?.clusters.find(({ clusterId, nodes }) =>
    route.screen === 'host'
      ? nodes.some(({ hostId }) => hostId === route.hostId)
      : 'clusterId' in route && route.clusterId === clusterId,
  );
  return (
    <nav
      aria-label="Main"
      className="row-span-2 flex min-h-0 flex-col gap-0.5 overflow-y-auto border-r border-line px-2.5 py-3.5"
    >
      <div className="mb-2 flex items-center justify-between">
        <p className="flex items-center gap-1.5 py-1 pl-2 font-semibold">
          <svg aria-hidden viewBox="0 0 16 16" className="size-4 text-accent">
            <circle cx="8" cy="8" r="6.9" fill="none" stroke="currentColor" strokeWidth="1.8" />
            <circle cx="8" cy="8" r="3" fill="currentColor" />
          </svg>
          Synod
        </p>
        <BackButtons />
      </div>
      <button
        type="button"
        onClick={onSearch}
        className="mb-1.5 flex items-center gap-2 rounded-md border border-line bg-panel px-2.5 py-1.5 text-faint hover:border-edge hover:text-dim"
      >
        <Search aria-hidden className="size-3.5" />
        Search
        <kbd aria-hidden className="ml-auto font-mono text-2xs">
          {navigator.userAgent.includes('Macintosh') ? '⌘ K' : 'Ctrl K'}
        </kbd>
      </button>
      <Entry href={formatRoute({ screen: 'fleet' })} current={route.screen === 'fleet'}>
        Fleet
      </Entry>
      <Entry
        href={formatRoute({
          screen: 'incidents',
          ...(shown &&
            unread.every((one) => concernsCluster(one, shown.clusterId, shown.nodes)) && {
              clusterId: shown.clusterId,
            }),
        })}
        current={route.screen === 'incidents' || route.screen === 'bundle'}
      >
        Incidents <Count count={unread.length} of="unread" />
      </Entry>
      <Entry href={formatRoute({ screen: 'audit' })} current={route.screen === 'audit'}>
        Audit {snapshot !== null && route.screen !== 'audit' && <FailureCount />}
      </Entry>
      <h2 className="eyebrow mx-2.5 mt-4 mb-1">Clusters</h2>
      {snapshot?.clusters.map((cluster) => (
        <Entry
          key={cluster.clusterId}
          href={clusterUrl(cluster.clusterId, route.screen === 'cluster' ? route.tab : 'overview')}
          current={route.screen === 'cluster' && route.clusterId === cluster.clusterId}
        >
          <span className="flex min-w-0 items-center gap-2">
            <HealthIcon
              level={reached ? (cluster.health.shownLevel ?? cluster.health.level) : 'unknown'}
              className="size-3.5"
            />
            <span className="truncate">{cluster.name}</span>
          </span>
        </Entry>
      ))}
      {snapshot?.clusters.length === 0 && <p className="px-2.5 py-1 text-xs text-faint">none yet</p>}
      <div className="mt-auto pt-4">
        {isAllowed('people.list') && (teamMember() !== null || route.screen === 'people') && (
          <Entry href={formatRoute({ screen: 'people' })} current={route.screen === 'people'}>
            People
          </Entry>
        )}
        <Entry
          href={formatRoute({ screen: 'settings' })}
          current={route.screen === 'settings' || route.screen === 'about'}
        >
          Preferences
        </Entry>
      </div>
      <div className="flex items-center pl-2.5">
        <p className="mr-auto text-faint" data-testid="time-zone">
          Times: {zone === 'UTC' ? zone : `UTC${zone}`}
        </p>
        <ThemeSwitch />
        <IconActionButton icon={Keyboard} label="Keyboard shortcuts (?)" onClick={() => shortcutHelpOpen.set(true)} />
      </div>
      <SignedIn />
    </nav>
  );
}

function Entry(props: { href: string; current: boolean; children: ReactNode }) {
  return (
    <a
      href={props.href}
      aria-current={props.current ? 'page' : undefined}
      className={cn(
        'flex items-center justify-between gap-2 rounded-md px-2.5 py-1.5',
        props.current
          ? 'bg-accent font-medium text-onaccent [&_svg]:text-onaccent'
          : 'text-dim hover:bg-raise hover:text-text',
      )}
    >
      {props.children}
    </a>
  );
}

/** Counts the operations that have failed since the window was opened or the audit log was left. */
function FailureCount() {
  const [sinceUnixMs] = useState(engineNow);
  return (
    <span aria-live="polite" className="contents">
      <Count count={countFailuresAfter(useOperations(), sinceUnixMs)} of="failed" />
    </span>
  );
}

function Count({ count, of }: { count: number; of: string }) {
  return (
    count > 0 && (
      <span className="rounded-full bg-bad px-1.5 text-2xs font-semibold text-onaccent">
        {count} {of}
      </span>
    )
  );
}

const icons = { system: Monitor, light: Sun, dark: Moon };

function ThemeSwitch() {
  const chosen = useStore(themePreference.store);

  const next =
    themePreference.choices[(themePreference.choices.indexOf(chosen) + 1) % themePreference.choices.length] ?? 'system';
  return (
    <IconActionButton
      icon={icons[chosen]}
      label={`Theme: ${chosen}. Change to ${next}.`}
      onClick={() => themePreference.choose(next)}
    />
  );
}

/** Back and forward. The desktop application's window has no browser buttons. */
function BackButtons() {
  const canGoBack = useSyncExternalStore(subscribeToNavigation, () => canNavigate('back'));
  const canGoForward = useSyncExternalStore(subscribeToNavigation, () => canNavigate('forward'));
  return (
    <span className="flex">
      <IconActionButton icon={ArrowLeft} label="Back (Alt ←)" disabled={!canGoBack} onClick={() => history.back()} />
      <IconActionButton
        icon={ArrowRight}
        label="Forward (Alt →)"
        disabled={!canGoForward}
        onClick={() => history.forward()}
      />
    </span>
  );
}
