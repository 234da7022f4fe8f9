/** What the page's address selects: the period, a moment in it, and what is shown of it. */
import { useMemo } from 'react';
import { isSeriesKey } from '../../../electron/contract/metrics.ts';
import type { Period } from '../../../electron/contract/period.ts';
import { choiceSettings, fixedChoice, momentIn, parseChoice } from '../../live/period-choice.ts';
import { addressWith, useRouteQuery } from '../../route/router.ts';

const HOUR_MS = 3_600_000;
export const comparisons = [
  { value: 'none', label: 'Nothing', earlierByMs: 0 },
  { value: '1h', label: 'Hour before', earlierByMs: HOUR_MS },
  { value: '1d', label: 'Day before', earlierByMs: 24 * HOUR_MS },
  { value: '7d', label: 'Week before', earlierByMs: 7 * 24 * HOUR_MS },
] as const;

export const listings = [
  { value: 'events', label: 'Events' },
  { value: 'journal', label: 'Logs' },
  { value: 'actions', label: 'Actions' },
] as const;

export function useSelection() {
  const query = useRouteQuery();
  return useMemo(() => {
    const given = new URLSearchParams(query);
    return {
      choice: parseChoice(query),
      atUnixMs: momentIn(query),
      comparison: comparisons.find(({ value }) => value === given.get('compare')) ?? comparisons[0],
      /** null: the lists are folded away. */
      listing: listings.find(({ value }) => value === given.get('list'))?.value ?? null,
      /** The host whose charts are shown. null: the cluster's. */
      hostId: given.get('host'),
      /** The only node whose journal is shown at first. */
      nodeId: given.get('node'),
      /** The series of a piece of evidence. */
      series: (given.get('series') ?? '').split(',').filter(isSeriesKey).slice(0, 64),
    };
  }, [query]);
}

export function holdMoment(atUnixMs: number): void {
  location.replace(addressWith({ at: new Date(atUnixMs).toISOString() }));
}

export function addressOfPeriod(period: Period, atUnixMs: number | null = null): string {
  return addressWith({ ...choiceSettings(fixedChoice(period), atUnixMs), series: null });
}
