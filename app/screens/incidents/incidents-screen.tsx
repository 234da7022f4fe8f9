/** A cluster's incidents as a table. With a period in the address, the post-mortem of that period. */
import { keepPreviousData, skipToken, useQuery } from '@tanstack/react-query';
import { ChevronLeft, History } from 'lucide-react';
import { useEffect } from 'react';
import { type ClusterPeriod, concernsCluster, type Incident } from '../../../electron/contract/incidents/incidents.ts';
import type { Period } from '../../../electron/contract/basics/period.ts';
import { useHistoryCoverage } from '../../live/coverage.ts';
import { fleetStore } from '../../live/fleet.ts';
import { incidentsStore, markIncidentsRead, countUnreadIncidents } from '../../live/incidents/incidents.ts';
import { periodQueryParams, fixedPeriodChoice, formatPeriodChoice } from '../../live/period-choice.ts';
import { linkToKeyChanges } from '../../route/data-places.ts';
import { tabNeeds } from '../../route/needs.ts';
import { withQueryChanges, formatRoute } from '../../route/route.ts';
import { currentRouteQuery, goToRoute, goToQuery, useRoute } from '../../route/router.ts';
import { engineCalls } from '../../state/calls.ts';
import { engineNow } from '../../state/clock.ts';
import { engineConnectionStore } from '../../state/connection.ts';
import { failureOf } from '../../state/failure.ts';
import { isAllowed } from '../../state/person.ts';
import { timeZonePreference } from '../../state/preferences.ts';
import { useStore } from '../../state/store.ts';
import { Button } from '../../ui/button.tsx';
import { HealthIcon } from '../../ui/condition.tsx';
import { CopyButton } from '../../ui/copy-button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { SegmentedControl } from '../../ui/segmented.tsx';
import { formatTimestamp } from '../../words/format.ts';
import { useFollowIncident, usePostMortemPeriod, useIncidentSelection } from './address.ts';
import { ExportBundleButton, OpenBundleButton } from './bundle-buttons.tsx';
import { DrillFromIncidentButton } from './drill-button.tsx';
import { IncidentTable } from './incident-table.tsx';
import { IncidentListings } from './listings.tsx';
import { PeriodCharts } from './period-charts.tsx';
import { PostMortemView } from './post-mortem.tsx';

const REFRESH_MS = 2000;
/** How often the figures of an open incident are read again. */
const OPEN_REFRESH_MS = 15_000;

export default function IncidentsScreen(props: { clusterId: string | undefined }) {
  // Selected as a string, so that the page does not render again with each snapshot of the fleet.
  const names = useStore(fleetStore, (value) =>
    JSON.stringify(value?.clusters.map(({ clusterId, name }) => ({ value: clusterId, label: name })) ?? []),
  );
  const clusters = JSON.parse(names) as { value: string; label: string }[];
  const cluster = clusters.find(({ value }) => value === (props.clusterId ?? value));
  const period = useFixedPeriod(cluster?.value ?? null);
  const explained = usePostMortemPeriod();
  const zone =
    useStore(timeZonePreference.store) === 'utc' ? 'UTC' : new Intl.DateTimeFormat().resolvedOptions().timeZone;
  const isOfFleet = props.clusterId === undefined;
  const heading = cluster && !isOfFleet ? `Incidents of ${cluster.label}` : 'Incidents';
  return (
    <div className="grid grid-cols-[minmax(0,1fr)] content-start gap-2.5 px-5 pt-3">
      <header className="flex flex-wrap items-center gap-3">
        <h1 className={period ? 'text-accent' : 'text-xl font-semibold'}>
          {period ? (
            <a
              className="flex items-center gap-1 hover:underline"
              href={formatRoute({ screen: 'incidents', clusterId: period.clusterId })}
            >
              <ChevronLeft aria-hidden className="size-4" /> {heading}
            </a>
          ) : (
            heading
          )}
        </h1>
        {clusters.length > (cluster ? 1 : 0) && (
          <SegmentedControl
            label="Cluster"
            value={props.clusterId ?? ''}
            options={period ? clusters : [{ value: '', label: 'All' }, ...clusters]}
            onChange={(clusterId) => goToRoute({ screen: 'incidents', ...(clusterId !== '' && { clusterId }) })}
          />
        )}
        <div className="ml-auto flex items-center gap-2">
          {period && <CopyButton label="Copy a link to this view" text={location.href} />}
          {period && isAllowed(tabNeeds.data) && <ChangesButton period={period} />}
          {period && <DrillFromIncidentButton period={{ ...period, ...explained }} timeZone={zone} />}
          {!period && cluster && <Button onClick={() => goToQuery({ last: '5m' })}>Explain the last minutes</Button>}
          {!period && <OpenBundleButton />}
          {period && cluster && <ExportBundleButton period={period} name={cluster.label} />}
        </div>
      </header>
      {cluster === undefined && (
        <p className="text-dim">
          {props.clusterId === undefined ? 'There is no cluster yet.' : 'That cluster is not in this fleet.'} To open a
          diagnostic bundle from another console, drop the file on this window.
        </p>
      )}
      {cluster && period && <Inquiry key={period.clusterId} period={period} name={cluster.label} zone={zone} />}
      {!period && (cluster || isOfFleet) && <Table clusterId={props.clusterId} />}
    </div>
  );
}

function ChangesButton({ period }: { period: ClusterPeriod }) {
  const address = `${linkToKeyChanges(period.clusterId)}&${formatPeriodChoice(fixedPeriodChoice(period))}`;
  return (
    <Button onClick={() => location.assign(address)}>
      <History aria-hidden className="size-4" /> Key changes
    </Button>
  );
}

/** Without a cluster, it lists the incidents of all clusters and hosts. */
function Table({ clusterId }: { clusterId: string | undefined }) {
  const members = useHistoryCoverage().data?.find((one) => one.clusterId === clusterId)?.members ?? [];
  const all = useStore(incidentsStore);
  const listed = all.filter((one) => clusterId === undefined || concernsCluster(one, clusterId, members));
  // Incidents can only be marked as read all at once, so this is done only if the list shows every unread incident.
  const unread = countUnreadIncidents(listed) === countUnreadIncidents(all) ? countUnreadIncidents(all) : 0;
  useEffect(() => {
    // If the URL has a query, the list appears only briefly before the period is fixed, so nothing is marked as read.
    if (unread > 0 && !document.hidden && currentRouteQuery() === '') markIncidentsRead();
  }, [unread]);
  return (
    <>
      <UnsearchedPeriods clusterId={clusterId} />
      <IncidentTable incidents={listed} bundle={null} />
    </>
  );
}

/** Replaces "the last five minutes" in the address with absolute times, so that a shared link shows the same period. */
function useFixedPeriod(clusterId: string | null): ClusterPeriod | null {
  const { choice } = useIncidentSelection();
  const route = useRoute();
  useEffect(() => {
    // This screen stays mounted briefly after the URL has changed to another screen.
    if (route.screen !== 'incidents' || clusterId === null || (choice.kind === 'fixed' && route.clusterId)) return;
    if (currentRouteQuery() === '') return;
    const { createdAtUnixMs = 0 } = fleetStore.get()?.clusters.find((one) => one.clusterId === clusterId) ?? {};
    const toUnixMs = Math.floor(engineNow() / 1000) * 1000;
    const times =
      choice.kind === 'fixed'
        ? {}
        : periodQueryParams(
            fixedPeriodChoice({ fromUnixMs: Math.max(createdAtUnixMs, toUnixMs - choice.lengthMs), toUnixMs }),
          );
    location.replace(`${formatRoute({ clusterId, ...route })}?${withQueryChanges(currentRouteQuery(), times)}`);
  }, [choice, route, clusterId]);
  return choice.kind === 'fixed' && clusterId !== null
    ? { clusterId, fromUnixMs: choice.fromUnixMs, toUnixMs: choice.toUnixMs }
    : null;
}

/** Checks the incident's time too, because in a URL from another console its number may refer to a different incident. */
const isWithin = ({ beganAtUnixMs, endedAtUnixMs }: Incident, { fromUnixMs, toUnixMs }: Period) =>
  beganAtUnixMs <= toUnixMs && (endedAtUnixMs ?? toUnixMs) >= fromUnixMs;

function Inquiry({ period, name, zone }: { period: ClusterPeriod; name: string; zone: string }) {
  const { listing, incidentId, explained } = useIncidentSelection();
  const incident = useStore(incidentsStore).find(
    (one) => one.incidentId === incidentId && one.clusterId === period.clusterId && isWithin(one, explained ?? period),
  );
  useFollowIncident(incident);
  const asked = useStore(engineConnectionStore, ({ client }) => client !== null) ? period : skipToken;
  const question = { ...period, ...explained, timeZone: zone };
  const cause = useQuery({
    // An incident's post-mortem stays on the screen while its period grows.
    queryKey: [
      'postMortem',
      incident ? [incident.incidentId, incident.beganAtUnixMs, incident.endedAtUnixMs, zone] : question,
    ],
    refetchInterval: incident?.endedAtUnixMs === null && OPEN_REFRESH_MS,
    queryFn:
      asked === skipToken
        ? asked
        : async () =>
            (incident &&
              (await engineCalls.causes.postMortem.call({ incidentId: incident.incidentId, timeZone: zone }))) ?? {
              explanation: await engineCalls.causes.explain.call(question),
              history: undefined,
            },
  });
  const { explanation = null, history } = cause.data ?? {};
  const {
    data: activity = null,
    error,
    refetch,
  } = useQuery(engineCalls.incidents.activity.queryOptions({ input: asked, placeholderData: keepPreviousData }));
  const journal = useQuery(
    engineCalls.incidents.journal.queryOptions({
      input: listing === 'journal' && isAllowed('incidents.journal') ? asked : skipToken,
    }),
  );
  return (
    <>
      <PostMortemView
        explanation={explanation}
        incident={incident}
        failure={cause.error && failureOf(cause.error)}
        cluster={name}
        members={activity?.outline.members ?? []}
        timeZone={zone}
      >
        <FailureNote failure={error} />
        {activity && <PeriodCharts activity={activity} explanation={explanation} history={history} bundle={null} />}
      </PostMortemView>
      {activity !== null && (
        <IncidentListings
          activity={activity}
          period={period}
          journal={
            journal.error === null
              ? (journal.data ?? null)
              : { entries: [], missing: [failureOf(journal.error).message] }
          }
          journalNeeds="incidents.journal"
          beganAtUnixMs={incident?.beganAtUnixMs ?? explanation?.effect?.fromUnixMs}
          onNotesChanged={isAllowed('incidents.addNote') ? () => void refetch() : null}
        />
      )}
    </>
  );
}

/** Names the periods in which incidents may be missing from the list. */
function UnsearchedPeriods({ clusterId }: { clusterId: string | undefined }) {
  // Starts the search at once. Its results arrive through the stream of incidents.
  useQuery(engineCalls.incidents.list.queryOptions());
  const { data = [] } = useQuery(engineCalls.incidents.unsearched.queryOptions({ refetchInterval: REFRESH_MS }));
  const periods = data.filter((period) => clusterId === undefined || period.clusterId === clusterId);
  // The remaining nodes have recorded every outage, so a replacement is no reason for a warning.
  if (periods.every(({ reason }) => reason === 'removed'))
    return periods[0] && <p className="order-last text-faint">{periods[0].text}</p>;
  return (
    <section aria-label="Periods not fully searched" className="surface px-3.5 py-3" data-testid="unsearched-periods">
      <h2 className="flex items-center gap-2 font-semibold">
        <HealthIcon level="unknown" />
        Incidents may be missing from these periods
      </h2>
      <ul className="mt-1.5 space-y-1">
        {periods.map(({ fromUnixMs, toUnixMs, text, clusterId: id }) => (
          <li key={`${id} ${fromUnixMs} ${text}`} className="[overflow-wrap:anywhere]">
            {clusterId === undefined && (
              <b className="mr-3">{fleetStore.get()?.clusters.find((one) => one.clusterId === id)?.name}</b>
            )}
            <span className="mr-3 tabular-nums">
              {formatTimestamp(fromUnixMs)} to {formatTimestamp(toUnixMs)}
            </span>
            <span className="text-dim">{text}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}
