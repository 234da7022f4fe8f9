/** The alarms that follow from the comparison of logs. */
import type { Alarm } from '../../shared/contract/common/alarms.ts';
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { formatList } from '../../shared/contract/common/wording.ts';
import type { NodeMembership } from '../members/membership.ts';
import type { LogComparison } from './log-comparison.ts';

type Compared = Pick<LogComparison, 'standing' | 'differences' | 'oddAt'>;
type Members = Pick<NodeMembership, 'slots' | 'nameOf'>;

const OUT = 'it serves no clients, does not vote and keeps its data. Acknowledged writes may be on one side only';

/** null: this node participates normally, or the doubt about its log may be resolved soon. */
export function localDivergenceAlarm({ standing, differences, oddAt }: Compared, members: Members): Alarm | null {
  if (standing === 'odd')
    return { kind: 'logDiffers', text: `its log differs from the majority's at slot ${oddAt} or before: ${OUT}` };
  if (standing !== 'split') return null;
  const others = differences.filter(({ isOdd }) => !isOdd);
  const names = formatList(others.map(({ member }) => members.nameOf(member)));
  return {
    kind: 'logsSplit',
    text: `its log differs from the log of ${names}, and no majority agrees with it: ${OUT}`,
  };
}

/** null: the member is not known to differ from the majority. */
export function peerDivergenceAlarm(
  memberSlot: MemberSlot,
  { standing, differences }: Compared,
  members: Members,
): Alarm | null {
  const isOdd = standing !== 'odd' && differences.some(({ member, isOdd }) => member === memberSlot && isOdd);
  const text = `the log of ${members.nameOf(memberSlot)} differs from the majority's, so that node is excluded`;
  return isOdd ? { kind: 'peerLogDiffers', memberSlot, text } : null;
}
