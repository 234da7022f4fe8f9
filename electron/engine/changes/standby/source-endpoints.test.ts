import { expect, it } from 'vitest';
import { indirectEndpointsOf } from './source-endpoints.ts';

/** `advertised`: the endpoint of each member. `answered`: the members that have answered at each endpoint. */
it.each([
  ['a member is reached at its own address', 'a b c', { a: [0] }, []],
  ['members are reached beside a load balancer', 'a b c', { lb: [0], a: [0], b: [1] }, ['lb']],
  ['members are reached through NAT', 'a b c', { x: [0, 0], y: [1, 1], lb: [0, 2] }, ['lb']],
  ['the only member is reached at another address', 'a', { x: [0] }, ['x']],
  ['only a load balancer is reached', 'a b c', { lb: [1, 1] }, null],
  ['all members advertise the load balancer', 'lb lb lb', { lb: [0] }, null],
  ["other members answer at a member's address", 'a b c', { a: [0, 1] }, null],
])('a standby detects which source endpoints are load balancers if %s', (_, advertised, answered, expected) => {
  const members = advertised.split(' ').map((url, at) => ({ ID: BigInt(at), clientURLs: [url] }));
  const answers = Object.entries<number[]>(answered).flatMap(([endpoint, ids]) =>
    ids.map((id) => ({ endpoint, memberId: BigInt(id) })),
  );
  expect(indirectEndpointsOf(answers, members)).toEqual(expected);
});
