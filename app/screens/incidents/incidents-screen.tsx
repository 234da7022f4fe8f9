/** One period in a cluster's history, loaded from the engine: cause, charts, events, actions and journals. */
import { keepPreviousData, skipToken, useQuery } from '@tanstack/react-query';
import { useEffect, useMemo } from 'react';
import { type ClusterPeriod, concerns } from '../../../electron/contract/incidents.ts';
import { fleet } from '../../live/fleet.ts';
import { incidents } from '../../live/incidents/incidents.ts';
import { choiceSettings, fixedChoice } from '../../live/period-choice.ts';
import { changedQuery, formatRoute } from '../../route/route.ts';
import { currentQuery, goTo, useRoute } from '../../route/router.ts';
import { calls } from '../../state/calls.ts';
import { engineNow } from '../../state/clock.ts';
import { connection } from '../../state/connection.ts';
import { failureOf } from '../../state/failure.ts';
import { timeZone } from '../../state/preferences.ts';
import { useStore } from '../../state/store.ts';
import { CopyButton } from '../../ui/copy-button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { Segmented } from '../../ui/segmented.tsx';
import { useSelection } from './address.ts';
import { ExportButton, OpenBundleButton } from './bundle-buttons.tsx';
import { CauseCard } from './cause-card.tsx';
import { DrillButton } from './drill-button.tsx';
import { IncidentList } from './incident-list.tsx';
import { Listings } from './listings.tsx';
import { PeriodCharts } from './period-charts.tsx';

export default function IncidentsScreen(props: { clusterId: string | undefined }) {
  // Selected as a string, so that the page does not render again with each snapshot of the fleet.
  const names = useStore(fleet, (value) =>
    JSON.stringify(value?.clusters.map(({ clusterId, name }) => ({ value: clusterId, label: name })) ?? []),
  );
  const clusters = JSON.parse(names) as { value: string; label: string }[];
  const cluster = clusters.find(({ value }) => value === (props.clusterId ?? value));
  const period = useFixedPeriod(cluster?.value ?? null);
  const zone = useStore(timeZone.store) === 'utc' ? 'UTC' : new Intl.DateTimeFormat().resolvedOptions().timeZone;
  return (
    <div className="grid grid-cols-[minmax(0,1fr)] content-start gap-3.5 px-5 pt-4">
      <header className="flex flex-wrap items-center gap-3">
        <h1 className="text-xl font-semibold">Incidents{cluster && ` of ${cluster.label}`}</h1>
        {clusters.length > (cluster ? 1 : 0) && (
          <Segmented
            label="Cluster"
            value={cluster?.value ?? ''}
            options={clusters}
            onChange={(clusterId) => goTo({ screen: 'incidents', clusterId })}
          />
        )}
        <div className="ml-auto flex items-center gap-2">
          {period && <CopyButton label="Copy the address of this view" text={location.href} />}
          {period && <DrillButton period={period} timeZone={zone} />}
          <OpenBundleButton />
          {period && cluster && <ExportButton period={period} name={cluster.label} />}
        </div>
      </header>
      {cluster === undefined && (
        <p className="text-dim">
          {props.clusterId === undefined ? 'There is no cluster yet.' : 'That cluster is not in this fleet.'} A bundle
          from another console can be dropped on this window.
        </p>
      )}
      {period && <Inquiry key={period.clusterId} period={period} zone={zone} />}
    </div>
  );
}

/** Replaces "the last five minutes" in the address with absolute times, so that a shared link shows the same period. */
function useFixedPeriod(clusterId: string | null): ClusterPeriod | null {
  const { choice } = useSelection();
  const route = useRoute();
  useEffect(() => {
    // This screen stays for a moment after the address has changed to another one.
    if (route.screen !== 'incidents' || clusterId === null || (choice.kind === 'fixed' && route.clusterId)) return;
    const toUnixMs = Math.floor(engineNow() / 1000) * 1000;
    const times =
      choice.kind === 'fixed' ? {} : choiceSettings(fixedChoice({ fromUnixMs: toUnixMs - choice.lengthMs, toUnixMs }));
    location.replace(`${formatRoute({ clusterId, ...route })}?${changedQuery(currentQuery(), times)}`);
  }, [choice, route, clusterId]);
  return choice.kind === 'fixed' && clusterId !== null
    ? { clusterId, fromUnixMs: choice.fromUnixMs, toUnixMs: choice.toUnixMs }
    : null;
}

function Inquiry({ period, zone }: { period: ClusterPeriod; zone: string }) {
  const { listing } = useSelection();
  const asked = useStore(connection, ({ client }) => client !== null) ? period : skipToken;
  const cause = useQuery(
    calls.causes.explain.queryOptions({ input: asked === skipToken ? asked : { ...asked, timeZone: zone } }),
  );
  const {
    data: happenings = null,
    error,
    refetch,
  } = useQuery(calls.incidents.happenings.queryOptions({ input: asked, placeholderData: keepPreviousData }));
  const journal = useQuery(calls.incidents.journal.queryOptions({ input: listing === 'journal' ? asked : skipToken }));
  const all = useStore(incidents);
  const own = useMemo(
    () => all.filter((one) => concerns(one, period.clusterId, happenings?.outline.members ?? [])),
    [all, period.clusterId, happenings],
  );
  return (
    <>
      <div className="grid grid-cols-[minmax(0,2fr)_minmax(0,1fr)] gap-3.5">
        <CauseCard explanation={cause.data ?? null} failure={cause.error && failureOf(cause.error)} />
        <IncidentList incidents={own} period={period} bundle={null} />
      </div>
      <FailureNote failure={error} />
      {happenings !== null && (
        <>
          <PeriodCharts happenings={happenings} explanation={cause.data ?? null} bundle={null} />
          <Listings
            happenings={happenings}
            period={period}
            journal={
              journal.error === null
                ? (journal.data ?? null)
                : { entries: [], missing: [failureOf(journal.error).message] }
            }
            onNotesChanged={() => void refetch()}
          />
        </>
      )}
    </>
  );
}
