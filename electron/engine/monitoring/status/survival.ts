/** Finds the racks, sites and other groups of hosts whose loss stops writes. Pure. */
import { majorityOf } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { listed } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { groupedBy, type Labelled, labelKeysOf, labelOf } from '../../../contract/labels.ts';
import { type Survival, survivesAny } from '../../../contract/survival.ts';
import type { ClusterStatus } from './cluster-status.ts';
import { quorumConnected } from './links.ts';

export interface PlacedVoter extends Labelled {
  /** Its host's. */
  readonly name: string;
  /** null: unknown. */
  readonly works: boolean | null;
}

/** One entry for each key that a voter has. A voter without that key may be in any of its groups. */
export function survivalOf<V extends PlacedVoter>(
  voters: readonly V[],
  isQuorum: (left: readonly V[]) => boolean = (left) => left.length >= majorityOf(voters.length),
): Survival[] {
  return labelKeysOf(voters).map((key) => {
    const stopsWrites: string[] = [];
    const unknown: string[] = [];
    for (const { value, members } of groupedBy(voters, key)) {
      const mayBeLeft = voters.filter((voter) => !members.includes(voter) && voter.works !== false);
      if (!isQuorum(mayBeLeft)) stopsWrites.push(value);
      else if (!isQuorum(mayBeLeft.filter((voter) => voter.works && labelOf(voter, key) !== undefined)))
        unknown.push(value);
    }
    return { key, stopsWrites, unknown, text: say({ key, stopsWrites, unknown }, voters) };
  });
}

function say({ key, stopsWrites, unknown }: Omit<Survival, 'text'>, voters: readonly PlacedVoter[]): string {
  const loss = (values: readonly string[]) => `loss of ${key} ${values.join(' or ')}`;
  const who = (some: readonly PlacedVoter[], one: string, many: string) =>
    some.length === 0 ? [] : [`${listed(some.map(({ name }) => name))} ${some.length === 1 ? one : many}`];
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
export function placedVoters({ members, hosts, working, vouchedFor }: ClusterStatus) {
  return members
    .filter(({ standing }) => standing === 'voter')
    .map(({ memberSlot, hostId, name, alive }) => ({
      memberSlot,
      name: hosts.get(hostId)?.name ?? name,
      labels: hosts.get(hostId)?.labels,
      works: [...working, ...vouchedFor].includes(memberSlot) || (alive === null ? null : false),
    }));
}

/** `change`: the voters that an action leaves working, and the links that it leaves. Empty without a quorum. */
export function survivalNow(
  status: ClusterStatus,
  change?: { working: readonly number[]; cut: ClusterStatus['cut'] },
): Survival[] {
  const voters = placedVoters(status);
  for (const voter of change ? voters : [])
    if (voter.works !== null) voter.works = change?.working.includes(voter.memberSlot) ?? false;
  const isQuorum = (left: readonly { memberSlot: number }[]) =>
    quorumConnected(
      left.map(({ memberSlot }) => memberSlot),
      change?.cut ?? status.cut,
      status.quorumSize,
    ).length > 0;
  return isQuorum(voters.filter(({ works }) => works)) ? survivalOf(voters, isQuorum) : [];
}

/** As warnings. `when` begins each, such as "Afterwards". */
export function risksIn(survival: readonly Survival[], when?: string): string[] {
  const risks = survival.filter((one) => !survivesAny(one)).map(({ text }) => text);
  return when === undefined ? risks : risks.map((text) => `${when} ${text.charAt(0).toLowerCase()}${text.slice(1)}`);
}

/** For a plan: what a cluster on these hosts survives while all its nodes work. */
export function plannedSurvival(hosts: readonly Omit<PlacedVoter, 'works'>[]): Survival[] {
  return survivalOf(hosts.map(({ name, labels }) => ({ name, labels, works: true })));
}
