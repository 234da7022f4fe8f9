import { useMemo } from 'react';
import { wasMemberDuring, type MembershipPeriod } from '../../electron/contract/monitoring/history.ts';
import { parsePeriodChoice, resolvePeriod } from '../live/period-choice.ts';
import { useRouteQuery } from '../route/router.ts';
import { useDerivedFromNow } from '../state/clock.ts';

/** The members during the selected period. The list keeps its identity while its content is the same. */
export function useMembersOfPeriod(all: readonly MembershipPeriod[]): readonly MembershipPeriod[] {
  const choice = parsePeriodChoice(useRouteQuery());
  const text = useDerivedFromNow((now) =>
    JSON.stringify(all.filter((member) => wasMemberDuring(member, resolvePeriod(choice, now)))),
  );
  return useMemo(() => JSON.parse(text) as MembershipPeriod[], [text]);
}
