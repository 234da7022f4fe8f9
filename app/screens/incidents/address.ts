/** What the page's URL selects: the period, a time within it, and what is displayed. */
import { useEffect, useMemo } from 'react';
import { isSeriesKey } from '../../../electron/contract/monitoring/metrics.ts';
import { HOUR_MS, type Period } from '../../../electron/contract/basics/period.ts';
import {
  periodQueryParams,
  fixedPeriodChoice,
  selectedTimeInQuery,
  parsePeriodChoice,
} from '../../live/period-choice.ts';
import { urlWithQuery, useRoute, useRouteQuery } from '../../route/router.ts';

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
