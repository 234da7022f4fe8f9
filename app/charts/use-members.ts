import { useMemo } from 'react';
import { isPresentIn, type Membership } from '../../electron/contract/history.ts';
import { parseChoice, periodAt } from '../live/period-choice.ts';
import { useRouteQuery } from '../route/router.ts';
import { useAtNow } from '../state/clock.ts';

/** Those that were members during the selected period. The list keeps its identity while its content is the same. */
export function useMembersOfPeriod(all: readonly Membership[]): readonly Membership[] {
  const choice = parseChoice(useRouteQuery());
  const text = useAtNow((now) => JSON.stringify(all.filter((member) => isPresentIn(member, periodAt(choice, now)))));
  return useMemo(() => JSON.parse(text) as Membership[], [text]);
}
