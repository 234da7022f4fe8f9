import { expect, it } from 'vitest';
import { remediesOf } from '../../status/advice.ts';
import { emptiedMajority } from './emptied-hosts.ts';

/** A letter for each member. d: has data; i: only installed; e: emptied; ?: not examined; j: joined later, has data. */
function ways(letters: string, more: Partial<Parameters<typeof emptiedMajority>[0]> = {}) {
  const members = letters.split('').map((letter, at) => ({
    name: `node-${at}`,
    host: `db${at}`,
    joined: letter === 'j' ? { contacts: [] } : null,
    holds: letter === '?' ? undefined : { config: letter !== 'e', data: 'dj'.includes(letter) },
  }));
  const refusal = emptiedMajority({ name: 'orders', lifecycle: 'provisioned', founders: [], ...more }, members);
  return refusal && remediesOf([refusal]).remedies?.map(({ kind }) => kind);
}

it('refuses to install a majority again, also after a change that failed', () => {
  for (const letters of ['dee', '?ee', 'eee', 'e']) expect(ways(letters)).toEqual(['recoverCluster']);
  expect(ways('dee', { lifecycle: 'incomplete' })).toEqual(['recoverCluster']);
});

it('counts the founders, since an empty node knows no other members', () => {
  expect(ways('ejj', { founders: [1] })).toEqual(['replaceNode']);
});

it('allows a minority, an unfinished creation and an unfinished recovery', () => {
  expect([ways('dde'), ways('d?e'), ways('de')]).toEqual([null, null, null]);
  expect(ways('iee', { lifecycle: 'incomplete' })).toBeNull();
  expect(ways('dee', { lifecycle: 'incomplete', beginnings: [{ hasServed: false }] })).toBeNull();
});
