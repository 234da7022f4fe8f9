/** What the page's URL selects: the period, a time within it, and what is displayed. */
import { useEffect, useMemo, useRef } from 'react';
import { type Incident, periodAroundIncident } from '../../../electron/contract/incidents/incidents.ts';
import { isSeriesKey } from '../../../electron/contract/monitoring/metrics.ts';
import { HOUR_MS, type Period } from '../../../electron/contract/basics/period.ts';
import { incidentsStore } from '../../live/incidents/incidents.ts';
import {
  periodQueryParams,
  fixedPeriodChoice,
  selectedTimeInQuery,
  parsePeriodChoice,
} from '../../live/period-choice.ts';
import { currentRouteQuery, urlWithQuery, useRoute, useRouteQuery } from '../../route/router.ts';
import { useDerivedFromNow } from '../../state/clock.ts';

const FOLLOW_STEP_MS = 5000;
/** A long period is extended less often: only by at least this share of its length. */
const MIN_FOLLOW_RATIO = 0.02;

export const periodComparisonOptions = [
  { value: 'none', label: 'Nothing', earlierByMs: 0 },
  { value: '1h', label: '−1 h', earlierByMs: HOUR_MS },
  { value: '1d', label: '−24 h', earlierByMs: 24 * HOUR_MS },
  { value: '7d', label: '−7 d', earlierByMs: 7 * 24 * HOUR_MS },
] as const;

export const incidentListingTabs = [
  { value: 'events', label: 'Events' },
  { value: 'journal', label: 'Logs' },
  { value: 'actions', label: 'Actions' },
] as const;

export function useIncidentSelection() {
  const query = useRouteQuery();
  return useMemo(() => {
    const given = new URLSearchParams(query);
    return {
      choice: parsePeriodChoice(query),
      incidentId: Number(given.get('incident')) || null,
      explained: explainedIn(given),
      atUnixMs: selectedTimeInQuery(query),
      comparison:
        periodComparisonOptions.find(({ value }) => value === given.get('compare')) ?? periodComparisonOptions[0],
      /** null: the lists are folded away. */
      listing: incidentListingTabs.find(({ value }) => value === given.get('list'))?.value ?? null,
      /** The host or cluster whose charts are shown below the evidence. null: none. */
      hostId: given.get('host'),
      /** The only node whose journal is shown at first. */
      nodeId: given.get('node'),
      /** The series of a piece of evidence. */
      series: (given.get('series') ?? '').split(',').filter(isSeriesKey).slice(0, 64),
    };
  }, [query]);
}

function explainedIn(given: URLSearchParams): Period | null {
  const [, from, to] = /^(\d{1,13})-(\d{1,13})$/.exec(given.get('explained') ?? '') ?? [];
  return Number(from) < Number(to) ? { fromUnixMs: Number(from), toUnixMs: Number(to) } : null;
}

/** The period of the post-mortem. It is written into the address, so that it stays while the charts are zoomed. */
export function usePostMortemPeriod(): Period | null {
  const { choice, explained } = useIncidentSelection();
  const { screen } = useRoute();
  useEffect(() => {
    // This screen stays mounted briefly after the URL has changed to another screen.
    if (explained === null && choice.kind === 'fixed' && (screen === 'incidents' || screen === 'bundle'))
      location.replace(urlWithQuery({ explained: `${choice.fromUnixMs}-${choice.toUnixMs}` }));
  }, [choice, explained, screen]);
  return explained ?? (choice.kind === 'fixed' ? { fromUnixMs: choice.fromUnixMs, toUnixMs: choice.toUnixMs } : null);
}

/** The URL settings that extend the period as its incident goes on. null: it is complete, or the user has zoomed or panned. */
export function queryFollowingIncident(query: string, incident: Incident, nowUnixMs: number) {
  const [shown, explained] = [parsePeriodChoice(query), explainedIn(new URLSearchParams(query))];
  if (shown.kind !== 'fixed' || explained === null) return null;
  const { fromUnixMs } = explained;
  if (shown.fromUnixMs !== fromUnixMs || shown.toUnixMs !== explained.toUnixMs) return null;
  const toUnixMs = Math.floor(periodAroundIncident(incident, nowUnixMs, incidentsStore.get()).toUnixMs / 1000) * 1000;
  const minGrowthMs = incident.endedAtUnixMs === null ? MIN_FOLLOW_RATIO * (shown.toUnixMs - fromUnixMs) : 0;
  if (toUnixMs - shown.toUnixMs <= minGrowthMs) return null;
  return { to: new Date(toUnixMs).toISOString(), explained: `${fromUnixMs}-${toUnixMs}` };
}

/** Keeps an incident that was open on this page in the shown period, until after its recovery. */
export function useFollowIncident(incident: Incident | undefined): void {
  const query = useRouteQuery();
  const { screen } = useRoute();
  const { listing } = useIncidentSelection();
  const seenOpenId = useRef<number | null>(null);
  const now = useDerivedFromNow((nowUnixMs) =>
    incident && (incident.endedAtUnixMs === null || incident.incidentId === seenOpenId.current)
      ? nowUnixMs - (nowUnixMs % FOLLOW_STEP_MS)
      : null,
  );
  useEffect(() => {
    if (incident?.endedAtUnixMs === null) seenOpenId.current = incident.incidentId;
    // Logs and dialogs would load again for each new period.
    const isReading = listing === 'journal' || document.querySelector('[role=dialog], dialog[open]') !== null;
    if (incident === undefined || now === null || screen !== 'incidents' || isReading) return;
    const changes = query === currentRouteQuery() && queryFollowingIncident(query, incident, now);
    if (changes) location.replace(urlWithQuery(changes));
  }, [incident, now, query, screen, listing]);
}

export function selectTime(atUnixMs: number): void {
  location.replace(urlWithQuery({ at: new Date(atUnixMs).toISOString() }));
}

export function incidentPeriodUrl(period: Period, incidentId?: number): string {
  return urlWithQuery({
    ...periodQueryParams(fixedPeriodChoice(period)),
    series: null,
    explained: null,
    incident: incidentId?.toString() ?? null,
  });
}
