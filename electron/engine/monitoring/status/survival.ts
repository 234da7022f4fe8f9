/** Finds the racks, sites and other groups of hosts whose loss stops writes. Pure. */
import { majorityOf } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { groupByLabel, type Labelled, labelKeysOf, labelOf } from '../../../contract/model/labels.ts';
import { type DomainTolerance, survivesAnyDomainLoss } from '../../../contract/model/survival.ts';
import type { ClusterStatus } from './cluster-status.ts';
import { membersReachingQuorum } from './links.ts';

export interface LabelledVoter extends Labelled {
  /** The name of the voter's host. */
  readonly name: string;
  /** null: unknown. */
  readonly works: boolean | null;
}

/** Returns one entry for each label key that any voter has. A voter without that label may belong to any of the key's groups. */
export function domainToleranceOf<V extends LabelledVoter>(
  voters: readonly V[],
  isQuorum: (left: readonly V[]) => boolean = (left) => left.length >= majorityOf(voters.length),
): DomainTolerance[] {
  return labelKeysOf(voters).map((key) => {
    const stopsWrites: string[] = [];
    const unknown: string[] = [];
    for (const { value, members } of groupByLabel(voters, key)) {
      const mayBeLeft = voters.filter((voter) => !members.includes(voter) && voter.works !== false);
      if (!isQuorum(mayBeLeft)) stopsWrites.push(value);
      else if (!isQuorum(mayBeLeft.filter((voter) => voter.works && labelOf(voter, key) !== undefined)))
        unknown.push(value);
    }
    return { key, stopsWrites, unknown, text: say({ key, stopsWrites, unknown }, voters) };
  });
}

function say({ key, stopsWrites, unknown }: Omit<DomainTolerance, 'text'>, voters: readonly LabelledVoter[]): string {
  const loss = (values: readonly string[]) => `loss of ${key} ${values.join(' or ')}`;
  const who = (some: readonly LabelledVoter[], one: string, many: string) =>
    some.length === 0 ? [] : [`${formatList(some.map(({ name }) => name))} ${some.length === 1 ? one : many}`];
  const doubts = [
    ...who(
      voters.filter((voter) => labelOf(voter, key) === undefined),
      `has no ${key} label`,
      `have no ${key} label`,
    ),
    ...who(
      voters.filter(({ works }) => works === null),
      'is not reporting',
      'are not reporting',
    ),
  ];
  const risks = [
    ...(stopsWrites.length > 0 ? [`The ${loss(stopsWrites)} stops writes.`] : []),
    ...(unknown.length > 0 ? [`It is unknown whether the ${loss(unknown)} stops writes: ${doubts.join('; ')}.`] : []),
  ];
  return risks.join(' ') || `Writes survive the loss of any one ${key}.`;
}

/** The voters as they are now. */
export function labelledVoters({ members, hosts, working, vouchedFor }: ClusterStatus) {
  return members
    .filter(({ standing }) => standing === 'voter')
    .map(({ memberSlot, hostId, name, alive }) => ({
      memberSlot,
      name: hosts.get(hostId)?.name ?? name,
      labels: hosts.get(hostId)?.labels,
      works: [...working, ...vouchedFor].includes(memberSlot) || (alive === null ? null : false),
    }));
}

/** `change`: the working voters and the cut links after an action. Returns an empty list if there is no quorum. */
export function currentDomainTolerance(
  status: ClusterStatus,
  change?: { working: readonly number[]; cut: ClusterStatus['cut'] },
): DomainTolerance[] {
  const voters = labelledVoters(status);
  for (const voter of change ? voters : [])
    if (voter.works !== null) voter.works = change?.working.includes(voter.memberSlot) ?? false;
  const isQuorum = (left: readonly { memberSlot: number }[]) =>
    membersReachingQuorum(
      left.map(({ memberSlot }) => memberSlot),
      change?.cut ?? status.cut,
      status.quorumSize,
    ).length > 0;
  return isQuorum(voters.filter(({ works }) => works)) ? domainToleranceOf(voters, isQuorum) : [];
}

/** Formats the results as warnings. `when` is each warning's opening, such as "Afterwards". */
export function domainLossWarnings(survival: readonly DomainTolerance[], when?: string): string[] {
  const risks = survival.filter((one) => !survivesAnyDomainLoss(one)).map(({ text }) => text);
  return when === undefined ? risks : risks.map((text) => `${when} ${text.charAt(0).toLowerCase()}${text.slice(1)}`);
}

/** For a plan: what a cluster on these hosts survives while all its nodes work. */
export function plannedDomainTolerance(hosts: readonly Omit<LabelledVoter, 'works'>[]): DomainTolerance[] {
  return domainToleranceOf(hosts.map(({ name, labels }) => ({ name, labels, works: true })));
}
