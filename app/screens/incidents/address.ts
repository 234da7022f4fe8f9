/** What the page's address selects: the period, a moment in it, and what is shown of it. */
import { useEffect, useMemo } from 'react';
import { isSeriesKey } from '../../../electron/contract/metrics.ts';
import { HOUR_MS, type Period } from '../../../electron/contract/period.ts';
import { choiceSettings, fixedChoice, momentIn, parseChoice } from '../../live/period-choice.ts';
import { addressWith, useRoute, useRouteQuery } from '../../route/router.ts';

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
      incidentId: Number(given.get('incident')) || null,
      explained: explainedIn(given),
      atUnixMs: momentIn(query),
      comparison: comparisons.find(({ value }) => value === given.get('compare')) ?? comparisons[0],
      /** null: the lists are folded away. */
      listing: listings.find(({ value }) => value === given.get('list'))?.value ?? null,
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
export function useExplainedPeriod(): Period | null {
  const { choice, explained } = useSelection();
  const { screen } = useRoute();
  useEffect(() => {
    // This screen stays for a moment after the address has changed to another one.
    if (explained === null && choice.kind === 'fixed' && (screen === 'incidents' || screen === 'bundle'))
      location.replace(addressWith({ explained: `${choice.fromUnixMs}-${choice.toUnixMs}` }));
  }, [choice, explained, screen]);
  return explained ?? (choice.kind === 'fixed' ? { fromUnixMs: choice.fromUnixMs, toUnixMs: choice.toUnixMs } : null);
}

export function holdMoment(atUnixMs: number): void {
  location.replace(addressWith({ at: new Date(atUnixMs).toISOString() }));
}

export function addressOfPeriod(period: Period, incidentId?: number): string {
  return addressWith({
    ...choiceSettings(fixedChoice(period)),
    series: null,
    explained: null,
    incident: incidentId?.toString() ?? null,
  });
}
