/** The screen of one host: health, hardware, journal and setup. */
import { SquareTerminal } from 'lucide-react';
import { useEffect, useMemo, useState } from 'react';
import type { HostHealthSummary } from '../../../electron/contract/monitoring/host-health.ts';
import type { HostView } from '../../../electron/contract/model/model.ts';
import { HostLoginPrompt } from '../../dialogs/hosts/host-answer.tsx';
import { JournalView } from '../../journal/journal-view.tsx';
import { useHosts } from '../../live/fleet.ts';
import { useHostHealth, useHostHealths } from '../../live/host-health.ts';
import { isUnsampledHost, lastKnownHostState } from '../../live/last-known.ts';
import { MaintenanceMark } from '../../live/maintenance.tsx';
import { tabNeeds } from '../../route/needs.ts';
import { type HostTab, hostTabs } from '../../route/route.ts';
import { useLinkKeepingPeriod } from '../../route/router.ts';
import { useNow } from '../../state/clock.ts';
import { useEngineConnected } from '../../state/connection.ts';
import { isAllowed } from '../../state/person.ts';
import { openTerminal } from '../../terminal/open-terminals.ts';
import { Button } from '../../ui/button.tsx';
import { HostHealthIcon, HostReachability } from '../../ui/condition.tsx';
import { AgeLabel } from '../../ui/figures.tsx';
import { NotFound } from '../../ui/not-found.tsx';
import { PageRoleNote } from '../../ui/role-note.tsx';
import { TabLink } from '../../ui/tab-link.tsx';
import { HardwareTab } from './hardware/hardware-tab.tsx';
import { MaintenanceButtons } from './maintenance-buttons.tsx';
import { HostOverviewTab } from './overview/overview-tab.tsx';
import { HostSetupTab } from './setup/setup-tab.tsx';
import { hostVerdictOf } from './verdict.ts';

const tabNames: Record<HostTab, string> = {
  overview: 'Overview',
  hardware: 'Hardware',
  journal: 'Logs',
  setup: 'Setup',
};

export function HostScreen({ hostId, tab }: { hostId: string; tab: HostTab }) {
  const host = useHosts().find((each) => each.hostId === hostId);
  const health = useHostHealths().find((each) => each.hostId === hostId) ?? null;
  return host === undefined ? <NoSuchHost hostId={hostId} /> : <Screen host={host} health={health} tab={tab} />;
}

function Screen({ host, health, tab }: { host: HostView; health: HostHealthSummary | null; tab: HostTab }) {
  const { data: details = null, refetch } = useHostHealth(host.hostId);
  const { state, failure } = host.reachability;
  const linkTo = useLinkKeepingPeriod();
  return (
    <div className="grid content-start gap-3.5 px-5 pt-4 pb-8" data-testid="host-screen">
      <header className="flex items-start gap-4">
        <div className="min-w-0">
          <div className="flex flex-wrap items-baseline gap-x-3">
            <h1 className="text-xl font-semibold">{host.name}</h1>
            <span className="font-mono text-xs text-faint">
              {host.user}@{host.address}:{host.port}
            </span>
            <HostReachability state={state} failure={failure} className="text-xs" />
            <MaintenanceMark hostId={host.hostId} />
          </div>
          <VerdictSentence host={host} health={health} listsFindings={tab === 'overview' && !isUnsampledHost(host)} />
        </div>
        <div className="ml-auto flex shrink-0 gap-2">
          <MaintenanceButtons key={host.hostId} host={host} />
          <Button
            needs="terminals.open"
            data-testid="host-terminal"
            onClick={() => openTerminal({ hostId: host.hostId, host: host.name })}
          >
            <SquareTerminal aria-hidden className="size-4" /> Terminal
          </Button>
        </div>
      </header>
      <nav aria-label={`Screens of ${host.name}`} className="flex gap-5 border-b border-line">
        {hostTabs
          .filter((each) => isAllowed(tabNeeds[each]))
          .map((each) => (
            <TabLink
              key={each}
              href={linkTo({ screen: 'host', hostId: host.hostId, tab: each })}
              isCurrent={each === tab}
            >
              {tabNames[each]}
            </TabLink>
          ))}
      </nav>
      <HostLoginPrompt host={host} />

      <PageRoleNote needs={tabNeeds[tab]} />
      {tab === 'overview' && <HostOverviewTab host={host} health={health} details={details} />}
      {tab === 'hardware' && <HardwareTab host={host} details={details} onAccepted={() => void refetch()} />}
      {tab === 'journal' && isAllowed(tabNeeds.journal) && <HostJournal hostId={host.hostId} name={host.name} />}
      {tab === 'setup' && <HostSetupTab host={host} />}
    </div>
  );
}

/** A new host appears in the fleet shortly after it was added. */
const PATIENCE_MS = 1_500;

function NoSuchHost({ hostId }: { hostId: string }) {
  const [isCertain, setIsCertain] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setIsCertain(true), PATIENCE_MS);
    return () => clearTimeout(timer);
  }, []);
  return isCertain ? <NotFound kind="Host" id={hostId} /> : null;
}

/** The host's system journal, as far as the login user may read it. */
function HostJournal({ hostId, name }: { hostId: string; name: string }) {
  const lanes = useMemo(() => [{ sourceId: hostId, name, memberSlot: null }], [hostId, name]);
  return <JournalView of={{ kind: 'host', hostId }} name={name} lanes={lanes} />;
}

/** One sentence about the host's health, with the worst finding and its age. */
function VerdictSentence(props: { host: HostView; health: HostHealthSummary | null; listsFindings: boolean }) {
  const { host, health, listsFindings } = props;
  const engineReached = useEngineConnected();
  const nowUnixMs = useNow();
  const { level, answer, why } = hostVerdictOf({ host, health, engineReached, nowUnixMs });
  const isListed = listsFindings && level === health?.level && (level === 'warn' || level === 'bad');
  return (
    <p className="mt-0.5 flex gap-2 text-dim">
      <HostHealthIcon level={level} className="mt-0.5" />
      <span>
        <b className="font-semibold text-text" data-testid="host-answer">
          {answer}
        </b>{' '}
        {!isListed && <span data-testid="host-why">{why}</span>}
        <AgeLabel at={health?.sampledAtUnixMs ?? lastKnownHostState(host).atUnixMs} />
      </span>
    </p>
  );
}
