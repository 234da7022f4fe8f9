import { expect, it } from 'vitest';
import { remediesOf } from '../../status/advice.ts';
import { emptiedMajority, membersMetIn } from './emptied-hosts.ts';

/**
 * A letter for each member. d: has data; m: has also met member 3; i: only installed; e: emptied; ?: not examined;
 * j: joined later, has data; n: joins, has nothing.
 */
function ways(letters: string, more: Partial<Parameters<typeof emptiedMajority>[0]> = {}) {
  const members = letters.split('').map((letter, at) => ({
    name: `node-${at}`,
    memberSlot: at + 1,
    host: `db${at}`,
    joined: 'jn'.includes(letter) ? { contacts: [] } : null,
    holds:
      letter === '?'
        ? undefined
        : {
            config: !'en'.includes(letter),
            data: 'djm'.includes(letter),
            met: membersMetIn(letter === 'm' ? '{"disks":{"3":{}},"crc":1}' : undefined),
          },
  }));
  const refusal = emptiedMajority({ name: 'orders', lifecycle: 'provisioned', founders: [], ...more }, members);
  return refusal && remediesOf([refusal]).remedies?.map(({ kind }) => kind);
}

it('refuses to install a majority again, also after a change that failed', () => {
  for (const letters of ['dee', '?ee', 'eee', 'e']) expect(ways(letters)).toEqual(['recoverCluster']);
  expect(ways('dee', { lifecycle: 'incomplete' })).toEqual(['recoverCluster']);
  expect(ways('?ee', { lifecycle: 'incomplete', wasProvisioned: true })).toEqual(['recoverCluster']);
});

it('counts the founders, since an empty node knows no other members', () => {
  expect(ways('ejj', { founders: [1] })).toEqual(['replaceNode']);
});

it('refuses the first of the hosts that are emptied in turn', () => {
  for (const letters of ['dde', 'd?e', 'die']) expect(ways(letters)).toEqual(['replaceNode']);
  expect(ways('mde', { lifecycle: 'incomplete' })).toEqual(['replaceNode']);
  expect(ways('de')).toEqual(['recoverCluster']);
});

it('allows an unfinished creation and an unfinished recovery', () => {
  for (const letters of ['dde', 'med']) expect(ways(letters, { lifecycle: 'incomplete' })).toBeNull();
  expect(ways('iee', { lifecycle: 'incomplete' })).toBeNull();
  expect(ways('dee', { lifecycle: 'incomplete', beginnings: [{ hasServed: false }] })).toBeNull();
});

it('refuses if one of the empty hosts had a node, although a creation has not reached the other', () => {
  expect(ways('mdeed', { lifecycle: 'incomplete' })).toEqual(['replaceNode', 'replaceNode']);
});

it('allows a node that joins, half of a creation, and a new generation of a cluster that was whole', () => {
  expect(ways('dddn')).toBeNull();
  expect(ways('ddee', { lifecycle: 'incomplete' })).toBeNull();
  expect(ways('dee', { lifecycle: 'incomplete', wasProvisioned: true, beginnings: [{ hasServed: false }] })).toBeNull();
});
