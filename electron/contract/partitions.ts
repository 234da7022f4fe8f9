/**
 * Computes partitions as sets of directed links between member slots. A node drops outgoing and incoming messages on
 * a cut link. So a link stays cut as long as one of its two nodes holds the fault.
 */
import type { Link } from '../../cluster-node/contract/fault.ts';

/** All links between members of different groups, in both directions. Members without a group keep their links. */
export function between(groups: readonly (readonly number[])[]): Link[] {
  return groups.flatMap((group, at) =>
    groups.flatMap((other, otherAt) =>
      at === otherAt ? [] : group.flatMap((from) => other.map((to) => ({ from, to }))),
    ),
  );
}

/** Cuts one member off from all others. */
export function isolate(one: number, members: readonly number[]): Link[] {
  return between([[one], members.filter((member) => member !== one)]);
}

/** Two halves. If the number is odd, the first one is larger. */
export function halves(members: readonly number[]): Link[] {
  const middle = Math.ceil(members.length / 2);
  return between([members.slice(0, middle), members.slice(middle)]);
}

/** Puts the leader into the largest possible minority. */
export function leaderInMinority(leader: number, members: readonly number[]): Link[] {
  const others = members.filter((member) => member !== leader);
  const company = Math.ceil(members.length / 2) - 2;
  return between([[leader, ...others.slice(0, Math.max(0, company))], others.slice(Math.max(0, company))]);
}

/** Two halves. Only `over` still reaches both. */
export function bridge(over: number, members: readonly number[]): Link[] {
  return halves(members.filter((member) => member !== over));
}

/** Each member reaches a different majority: its nearest neighbours on a ring. */
export function majoritiesRing(members: readonly number[]): Link[] {
  const count = members.length;
  const reach = Math.ceil(Math.floor(count / 2) / 2);
  return members.flatMap((from, at) =>
    members.flatMap((to, otherAt) => {
      const apart = Math.min((at - otherAt + count) % count, (otherAt - at + count) % count);
      return apart > reach ? [{ from, to }] : [];
    }),
  );
}

/** Messages from `from` are dropped. It still receives those of the others. */
export function mute(from: number, members: readonly number[]): Link[] {
  return members.filter((member) => member !== from).map((to) => ({ from, to }));
}
